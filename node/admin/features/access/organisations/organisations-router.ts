/** Procedures for the organisations that share this cluster. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import {
  optionalReason,
  organisationName,
  reason,
  singleLineString,
} from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

export const organisationsRouter = router({
  list: queryProcedure({
    access: 'signed-in',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.organisations.list()),

  add: mutationProcedure({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    allowApiTokens: true,
  })
    .input(z.strictObject({ name: nameInput('hyphens'), reason: optionalReason }))
    .mutation(forwardTo((services) => services.organisations.add)),

  remove: mutationProcedure({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    allowApiTokens: true,
  })
    .input(z.strictObject({ name: organisationName, reason }))
    .mutation(forwardTo((services) => services.organisations.remove)),

  isolate: mutationProcedure({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    allowApiTokens: true,
    sensitiveAction: 'change-directory',
  })
    .input(z.strictObject({ name: organisationName, reason }))
    .mutation(forwardTo((services) => services.organisations.isolate)),

  /** `organisation` may be `all`. Null removes the assignment. */
  assignList: mutationProcedure({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    allowApiTokens: true,
    sensitiveAction: 'change-directory',
  })
    .input(
      z.strictObject({
        list: singleLineString(60)
          .min(1)
          .regex(/^[^/]*$/, FIELD_MESSAGES.nameWithoutSlash),
        organisation: organisationName.nullable(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.organisations.assignList)),

  /** Assigns a mail domain and its users to an organisation. */
  giveDomain: mutationProcedure({
    access: 'administrator',
    scope: 'gateway',
    discloses: 'nothing',
    allowApiTokens: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ domain: singleLineString(253), organisation: organisationName, reason }))
    .mutation(forwardTo((services) => services.organisations.assignDomain)),
});
