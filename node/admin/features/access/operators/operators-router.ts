/** Procedures for managing operators. */

import { z } from 'zod';
import { ROLES } from '#domain/admin/operators/role.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import {
  optionalReason,
  organisationName,
  reason,
  singleLineString,
} from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import { generateReadablePassword, hashPassword } from './password.ts';
import { revokeOperatorTokens } from './revoke-tokens.ts';

const id = nameInput('punctuation', 64);
const roles = z.array(z.enum(ROLES)).max(ROLES.length);
const CUSTOM_ROLES_MAX = 20; // More than the number of permission areas.
const customRoleNames = z.array(singleLineString(40)).max(CUSTOM_ROLES_MAX).optional();

export const operatorsRouter = router({
  list: queryProcedure({
    access: 'operators',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.operators.list()),

  /** Generates the initial password, which is shown once. */
  create: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: { recordedAs: 'OperatorAdded' },
    dangerous: true,
    sensitiveAction: 'change-operators',
    expensive: true,
  })
    .input(
      z.strictObject({
        id,
        name: singleLineString(200),
        roles,
        ownRoles: customRoleNames,
        organisation: organisationName.optional(),
        reason: optionalReason,
      }),
    )
    .mutation(async ({ ctx, input: { reason: auditReason, ...operator } }) => {
      const password = generateReadablePassword();
      const passwordHash = await hashPassword(password);
      await ctx.services.operators.create(
        { ...operator, passwordHash, mustChange: true },
        actorFromContext(ctx, auditReason),
      );
      return { password };
    }),

  /** A null organisation gives access to all organisations and to the gateway itself. */
  setScope: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ id, organisation: organisationName.nullable(), reason }))
    .mutation(forwardTo((services) => services.operators.setScope)),

  setRoles: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ id, roles, ownRoles: customRoleNames, reason }))
    .mutation(forwardTo((services) => services.operators.setRoles)),

  /** Also revokes the operator's API tokens. */
  resetPassword: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: { recordedAs: 'OperatorPasswordChanged' },
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ id, reason }))
    .mutation(async ({ ctx, input }) => {
      const password = generateReadablePassword();
      const passwordHash = await hashPassword(password);
      await ctx.services.operators.setPassword(
        { id: input.id, passwordHash, mustChange: true },
        actorFromContext(ctx, input.reason),
      );
      return { password, revokedTokens: await revokeOperatorTokens(ctx, input.id, input.reason) };
    }),

  setEnabled: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: defineExposure<{ enabled: boolean }>('change-operators', {
      when: ({ enabled }) => enabled,
    }),
  })
    .input(z.strictObject({ id, enabled: z.boolean(), reason }))
    .mutation(forwardTo((services) => services.operators.setEnabled)),
});
