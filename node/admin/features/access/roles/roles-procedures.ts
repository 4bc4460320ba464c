/** Procedures about custom roles, and the permissions that they are made of. */
import { z } from 'zod';
import { OWN_ROLE_NAME } from '#domain/admin/operators/own-role.ts';
import { PERMISSIONS } from '#node/admin/server/api/permissions.ts';
import { actorOf, change, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { RolesPort } from './roles-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly roles: RolesPort;
  }
}

const name = z.string().trim().regex(OWN_ROLE_NAME, 'up to 40 lower-case letters, digits, dots, hyphens');
const permissions = z
  .array(z.enum(PERMISSIONS.map((permission) => permission.name)))
  .min(1)
  .max(PERMISSIONS.length);

export const rolesProcedures = router({
  list: read.query(async ({ ctx }) => ({
    roles: await ctx.ports.roles.list(),
    permissions: PERMISSIONS.map(({ procedures: _, ...permission }) => permission),
  })),

  set: change
    .input(z.strictObject({ name, permissions, reason }))
    .mutation(({ ctx, input: { reason: why, ...role } }) => ctx.ports.roles.set(role, actorOf(ctx, why))),

  remove: change
    .input(z.strictObject({ name, reason }))
    .mutation(({ ctx, input }) => ctx.ports.roles.remove({ name: input.name }, actorOf(ctx, input.reason))),
});
