/** Procedures about the organisations that share this cluster. */
import { z } from 'zod';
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
import type { OrganisationsPort } from './organisations-types.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly organisations: OrganisationsPort;
  }
}

export const organisationsProcedures = router({
  list: read({ access: 'signed-in', scope: 'organisation', past: true, discloses: 'nothing' }).query(
    ({ ctx }) => ctx.ports.organisations.list(),
  ),

  add: change({ access: 'administrator', scope: 'gateway', discloses: 'nothing', tokens: true })
    .input(z.strictObject({ name: organisationName, reason: optionalReason }))
    .mutation(forwardTo((ports) => ports.organisations.add)),

  remove: change({ access: 'administrator', scope: 'gateway', discloses: 'nothing', tokens: true })
    .input(z.strictObject({ name: organisationName, reason }))
    .mutation(forwardTo((ports) => ports.organisations.remove)),

  giveDomain: change({ access: 'administrator', scope: 'gateway', discloses: 'nothing', tokens: true })
    .input(z.strictObject({ domain: line(253), organisation: organisationName, reason }))
    .mutation(forwardTo((ports) => ports.organisations.giveDomain)),
});
