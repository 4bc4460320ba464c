/** Procedures about the organisations that share this cluster. */
import { z } from 'zod';
import {
  actorOf,
  change,
  line,
  optionalReason,
  organisationName,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';
import type { OrganisationsPort } from './organisations-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly organisations: OrganisationsPort;
  }
}

export const organisationsProcedures = router({
  list: read.query(({ ctx }) => ctx.ports.organisations.list()),

  add: change
    .input(z.strictObject({ name: organisationName, reason: optionalReason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.organisations.add({ name: input.name }, actorOf(ctx, input.reason)),
    ),

  remove: change
    .input(z.strictObject({ name: organisationName, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.organisations.remove({ name: input.name }, actorOf(ctx, input.reason)),
    ),

  giveDomain: change
    .input(z.strictObject({ domain: line(253), organisation: organisationName, reason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.organisations.giveDomain(given, actorOf(ctx, why)),
    ),
});
