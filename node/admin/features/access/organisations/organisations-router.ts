/** Procedures for the organisations that share this cluster. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import {
  change,
  forwardTo,
  line,
  optionalReason,
  organisationName,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';

export const organisationsRouter = router({
  list: read({ access: 'signed-in', scope: 'organisation', past: true, discloses: 'nothing' }).query(
    ({ ctx }) => ctx.services.organisations.list(),
  ),

  add: change({ access: 'administrator', scope: 'gateway', discloses: 'nothing', tokens: true })
    .input(z.strictObject({ name: nameInput('hyphens'), reason: optionalReason }))
    .mutation(forwardTo((services) => services.organisations.add)),

  remove: change({ access: 'administrator', scope: 'gateway', discloses: 'nothing', tokens: true })
    .input(z.strictObject({ name: organisationName, reason }))
    .mutation(forwardTo((services) => services.organisations.remove)),

  isolate: change({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    tokens: true,
    exposes: 'change-directory',
  })
    .input(z.strictObject({ name: organisationName, reason }))
    .mutation(forwardTo((services) => services.organisations.isolate)),

  /** `organisation` may be `all`. Null removes the assignment. */
  assignList: change({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    tokens: true,
    exposes: 'change-directory',
  })
    .input(
      z.strictObject({
        list: line(60)
          .min(1)
          .regex(/^[^/]*$/, FIELD_MESSAGES.nameWithoutSlash),
        organisation: organisationName.nullable(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.organisations.assignList)),

  /** Assigns a mail domain and its users to an organisation. */
  giveDomain: change({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    tokens: true,
    exposes: 'change-operators',
  })
    .input(z.strictObject({ domain: line(253), organisation: organisationName, reason }))
    .mutation(forwardTo((services) => services.organisations.assignDomain)),
});
