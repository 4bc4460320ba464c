/** Procedures for administering sign-in: policy, identity provider, lost factors, sessions and the break-glass account. */

import { z } from 'zod';
import { SESSION_GRACE_HOURS } from '#domain/admin/operators/provider-grant.ts';
import { isRole } from '#domain/admin/operators/role.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { limitMessage } from '#node/admin/server/api/invalid-field.ts';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import { trustedCasInput } from '#node/admin/server/api/trusted-authorities.ts';
import { isLoopbackUrl } from './oidc-client.ts';
import { revokeOperatorTokens } from './revoke-tokens.ts';
import { factorName, pageOrigin } from './two-factor-procedures.ts';

const INITIAL_PASSWORD_HOURS_MAX = 30 * 24;
const CALLS_PER_MINUTE_MIN = 600; // With less, the admin UI would be slow to use.

const callsPerMinute = z
  .number()
  .int()
  .min(0)
  .max(1_000_000)
  .refine(
    (calls) => calls === 0 || calls >= CALLS_PER_MINUTE_MIN,
    limitMessage('zeroOrAtLeast', CALLS_PER_MINUTE_MIN),
  );

const id = singleLineString(64).min(1);
const issuer = singleLineString(300).refine((text) => {
  const url = URL.parse(text);
  return url !== null && (url.protocol === 'https:' || (url.protocol === 'http:' && isLoopbackUrl(url)));
}, FIELD_MESSAGES.beginsWithHttps);

const GRACE_HOURS_MAX = 30 * 24;
const claimValueList = z.array(singleLineString(200).min(1).regex(/^\S+$/, FIELD_MESSAGES.noSpaces)).max(20);

const provider = z
  .strictObject({
    name: singleLineString(60).min(1),
    issuer,
    clientId: singleLineString(300).min(1),
    secret: singleLineString(1_000).min(1).optional(),
    trust: trustedCasInput.default(''),
    pages: z.array(pageOrigin).min(1).max(20),
    scopes: singleLineString(300).default('profile'),
    rolesClaim: singleLineString(200).default(''),
    roles: z
      .array(z.strictObject({ value: singleLineString(300).min(1), role: id }))
      .max(100)
      .default([]),
    checkAccounts: z.boolean().optional(),
    graceHours: z.int().min(SESSION_GRACE_HOURS).max(GRACE_HOURS_MAX).optional(),
    acr: claimValueList.optional(),
    amr: claimValueList.optional(),
    reason,
  })
  .refine(({ rolesClaim, roles }) => (rolesClaim === '') === (roles.length === 0), {
    path: ['roles'],
    message: FIELD_MESSAGES.claimAndRoles,
  });

export const signInRouter = router({
  state: queryProcedure({
    access: 'operators',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.signIn.state()),

  setPolicy: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: defineExposure<{ initialPasswordHours?: number }>('change-operators', {
      async when(policy, { signIn }) {
        if (Object.values<unknown>(policy).includes(false)) return true;
        // A longer period makes expired initial passwords valid again. With 0, they never expire.
        const current = (await signIn.state()).policy.initialPasswordHours || Infinity;
        return ((policy.initialPasswordHours ?? current) || Infinity) > current;
      },
    }),
  })
    .input(
      z.strictObject({
        secondFactor: z.boolean().optional(),
        confirmDangerous: z.boolean().optional(),
        initialPasswordHours: z.number().int().min(0).max(INITIAL_PASSWORD_HOURS_MAX).optional(),
        callsPerMinute: callsPerMinute.optional(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.signIn.setPolicy)),

  setProvider: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(provider)
    .mutation(async ({ ctx, input: { reason: auditReason, ...settings } }) => {
      const customRoles = (await ctx.services.roles.list()).map(({ name }) => name);
      const unknownMapping = settings.roles.find(({ role }) => !isRole(role) && !customRoles.includes(role));
      if (unknownMapping)
        throw new AdminRefusal('unknown', 'operators.noRole', { role: unknownMapping.role });
      await ctx.services.signIn.setProvider(settings, actorFromContext(ctx, auditReason));
    }),

  removeProvider: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ reason }))
    .mutation(({ ctx, input }) => ctx.services.signIn.removeProvider(actorFromContext(ctx, input.reason))),

  /** OpenID Connect Core 1.0, section 2, limits a subject to 255 characters. */
  bind: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ id, subject: singleLineString(255).min(1).nullable(), reason }))
    .mutation(forwardTo((services) => services.signIn.bind)),

  removeFactor: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ id, factor: factorName.default('all'), reason }))
    .mutation(forwardTo((services) => services.signIn.removeFactor)),

  sessions: queryProcedure({
    access: 'operators',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.signIn.sessions()),

  endSession: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
  })
    .input(z.strictObject({ id, reason }))
    .mutation(({ ctx, input }) =>
      ctx.services.signIn.endSession(input.id, actorFromContext(ctx, input.reason)),
    ),

  /** The password is shown once. */
  makeBreakGlass: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: { recordedAs: 'BreakGlassChosen' },
    dangerous: true,
    sensitiveAction: 'change-operators',
  })
    .input(z.strictObject({ reason }))
    .mutation(async ({ ctx, input }) => {
      const account = await ctx.services.signIn.createBreakGlassAccount(actorFromContext(ctx, input.reason));
      return { ...account, revokedTokens: await revokeOperatorTokens(ctx, account.id, input.reason) };
    }),

  acknowledgeBreakGlass: mutationProcedure({
    access: 'operators',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
  })
    .input(z.strictObject({ sessions: z.array(id).max(1_000).optional(), reason }))
    .mutation(({ ctx, input }) =>
      ctx.services.signIn.acknowledge(input.sessions, actorFromContext(ctx, input.reason)),
    ),
});
