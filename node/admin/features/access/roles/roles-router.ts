/** Procedures for custom roles and their permissions. */

import { z } from 'zod';
import { PERMISSIONS } from '#node/admin/server/api/access-rules.ts';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import { reason } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { scopesAllowing } from '#node/admin/server/rest/token-scope.ts';

const name = nameInput('punctuation');
const permissions = z
  .array(z.enum(PERMISSIONS.map((permission) => permission.name)))
  .min(1)
  .max(PERMISSIONS.length);

export const rolesRouter = router({
  list: queryProcedure({
    access: 'operators',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(async ({ ctx }) => ({
    roles: await ctx.services.roles.list(),
    permissions: PERMISSIONS.map((permission) => ({ ...permission })),
  })),

  /** After an upgrade: whose permissions change because user operators, not CA operators, manage users' keys. */
  review: queryProcedure({
    access: 'operators',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => {
    const affectedScopes = ctx.access.procedures
      .filter(({ access }) => access === 'certificates' || access === 'trust')
      .flatMap((procedure) => scopesAllowing(procedure));
    return ctx.services.roles.review((scope) => scope.some((entry) => affectedScopes.includes(entry)));
  }),

  confirmSplit: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
  })
    .input(z.strictObject({ reason }))
    .mutation(forwardTo((services) => services.roles.confirmSplit)),

  set: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ name, permissions, reason }))
    .mutation(forwardTo((services) => services.roles.set)),

  remove: mutationProcedure({ access: 'operators', scope: 'gateway', discloses: 'nothing', dangerous: true })
    .input(z.strictObject({ name, reason }))
    .mutation(forwardTo((services) => services.roles.remove)),
});
