/** Procedures for API tokens. An operator restricted to one organisation sees and creates only that organisation's tokens. */
import { z } from 'zod';
import { TOKEN_DAYS_MAX } from '#domain/admin/api-tokens/api-token.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import {
  optionalReason,
  organisationName,
  reason,
  singleLineString,
} from '#node/admin/server/api/text-input.ts';
import { actorFromContext, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { METRICS_SCOPE, scopesAllowing } from './token-scope.ts';
import type { TokenRow } from './tokens-service.ts';

const DEFAULT_DAYS = 90;
const SCOPES_MAX = 100; // Beyond this, use topic scopes.

async function listVisibleTokens({ services, caller }: AdminContext): Promise<TokenRow[]> {
  const callerOrganisation = caller?.organisation ?? null;
  return (await services.tokens.list()).filter(
    ({ organisation }) => callerOrganisation === null || organisation === callerOrganisation,
  );
}

function listAvailableScopes({ access, caller }: AdminContext): string[] {
  const allowed = access.procedures.filter(({ name }) => caller?.procedures.has(name));
  const scopes = [
    ...allowed.flatMap((procedure) => scopesAllowing(procedure)),
    ...(caller?.organisation === null ? [METRICS_SCOPE] : []),
  ];
  return [...new Set(scopes)].sort();
}

export const tokensRouter = router({
  list: queryProcedure({
    access: 'operators',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => listVisibleTokens(ctx)),

  /** The scopes that this operator can grant. */
  scopes: queryProcedure({
    access: 'operators',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => listAvailableScopes(ctx)),

  make: mutationProcedure({
    access: 'operators',
    scope: 'organisation',
    discloses: { recordedAs: 'ApiTokenMade' },
    dangerous: true,
  })
    .input(
      z.strictObject({
        name: nameInput('punctuation'),
        scope: z.array(singleLineString(100).min(1)).min(1).max(SCOPES_MAX),
        days: z.number().int().min(1).max(TOKEN_DAYS_MAX).default(DEFAULT_DAYS),
        organisation: organisationName.optional(),
        reason: optionalReason,
      }),
    )
    .mutation(({ ctx, input: { name, scope, days, ...input } }) => {
      const callerOrganisation = ctx.caller?.organisation ?? null;
      const organisation = input.organisation ?? callerOrganisation;
      if (callerOrganisation !== null && organisation !== callerOrganisation)
        throw new AdminRefusal('not-allowed', 'tokens.otherOrganisation');
      const available = listAvailableScopes(ctx);
      const unavailableScopes = scope.filter((entry) => !available.includes(entry));
      if (unavailableScopes.length > 0) {
        throw new AdminRefusal('malformed', 'tokens.scopeUnavailable', { scopes: unavailableScopes });
      }
      if (organisation !== null && scope.includes(METRICS_SCOPE))
        throw new AdminRefusal('not-allowed', 'tokens.metricsAreGlobal');
      return ctx.services.tokens.create(
        { name, scope: [...new Set(scope)], days, organisation },
        actorFromContext(ctx, input.reason),
      );
    }),

  revoke: mutationProcedure({
    access: 'operators',
    scope: 'organisation',
    discloses: 'nothing',
    allowApiTokens: true,
  })
    .input(z.strictObject({ id: singleLineString(100).min(1), reason }))
    .mutation(async ({ ctx, input }) => {
      if (!(await listVisibleTokens(ctx)).some(({ id }) => id === input.id))
        throw new AdminRefusal('unknown', 'tokens.notFound');
      await ctx.services.tokens.revoke({ id: input.id }, actorFromContext(ctx, input.reason));
    }),
});
