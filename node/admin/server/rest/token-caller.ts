/**
 * Resolves a bearer token (RFC 6750 §2.1) to a caller: its creator's current rights, narrowed by the token's scope and
 * organisation.
 */
import { tokenActor } from '#domain/admin/api-tokens/api-token.ts';
import type { AccessRules } from '#node/admin/server/api/access-rules.ts';
import type { AdminServices, Caller } from '#node/admin/server/api/context.ts';
import { Problem } from './problem.ts';
import { METRICS_SCOPE, scopesAllowing } from './token-scope.ts';
import type { TokenRow } from './tokens-service.ts';

export interface TokenCaller {
  readonly caller: Caller;
  readonly token: string;
  readonly mayReadMetrics: boolean;
}

const INVALID_TOKEN_MESSAGES: Readonly<Record<Exclude<TokenRow['state'], 'valid'>, string>> = {
  expired: 'This token has expired.',
  revoked: 'This token is revoked.',
  'maker-disabled': 'This token became invalid when its creator was disabled.',
  suspended: 'This token is suspended until its creator signs in through the identity provider again.',
};

const CLI_RIGHTS = { roles: ['administrator'], organisation: null, enabled: true } as const;

/** Returns a Problem if the token is not accepted. */
export async function resolveTokenCaller(
  services: Pick<AdminServices, 'tokens' | 'operators' | 'guard'>,
  access: AccessRules,
  authorization: string | undefined,
): Promise<TokenCaller | Problem> {
  const token = /^Bearer +(\S+) *$/i.exec(authorization ?? '')?.[1];
  if (token === undefined) return new Problem('no-token', 'The request has no token.');
  const row = await services.tokens.find(token);
  if (row === null) return new Problem('no-token', 'This token is not known.');
  if (row.state !== 'valid') return new Problem('no-token', INVALID_TOKEN_MESSAGES[row.state]);
  const creator =
    row.maker === 'cli'
      ? CLI_RIGHTS
      : await services.operators.findAccount(row.maker.replace('operator/', ''));
  if (!creator?.enabled) return new Problem('no-token', INVALID_TOKEN_MESSAGES['maker-disabled']);
  const organisation = row.organisation ?? creator.organisation;
  if (creator.organisation !== null && creator.organisation !== organisation)
    return new Problem('no-token', "This token's creator no longer has access to its organisation.");
  const creatorProcedures = access.allowedProcedures({ ...creator, organisation });
  const protectsContent = services.guard.protectsContent();
  const allowed = access.procedures.filter(
    (procedure) =>
      creatorProcedures.has(procedure.name) &&
      scopesAllowing(procedure, protectsContent).some((scope) => row.scope.includes(scope)),
  );
  return {
    token,
    mayReadMetrics:
      organisation === null && [METRICS_SCOPE, 'read', 'all'].some((scope) => row.scope.includes(scope)),
    caller: {
      actor: tokenActor(row.id, row.maker),
      name: `token/${row.id}`,
      roles: [], // Checks by role rather than by procedure apply only to operators.
      procedures: new Set(allowed.map(({ name }) => name)),
      areas: access.changeableAreas(creator),
      organisation,
      mustChangePassword: false,
    },
  };
}

/** For `/metrics`, which is not a procedure. */
export async function mayReadMetrics(
  services: Pick<AdminServices, 'tokens' | 'operators' | 'guard'>,
  access: AccessRules,
  authorization: string | undefined,
): Promise<boolean> {
  const result = await resolveTokenCaller(services, access, authorization);
  return !(result instanceof Problem) && result.mayReadMetrics;
}
