/** Reads API tokens from the read models and changes them through their decider. */
import { createHash, randomBytes } from 'node:crypto';
import { apiTokenDecider, apiTokenStream } from '#domain/admin/api-tokens/api-token.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { waitForCluster } from '#node/admin/server/api/cluster-sync.ts';
import { requireKnownOrganisation } from '#node/admin/server/api/known-organisation.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { KnownApiToken } from '#projections/api-tokens.ts';
import { createIdempotentRunner } from './idempotency.ts';

export interface TokenRow {
  /** The token's name with a random suffix. */
  readonly id: string;
  /** The token's creator: `operator/<id>`, or `cli`. */
  readonly maker: string;
  readonly scope: readonly string[];
  /** If null, the token sees whatever its creator sees. */
  readonly organisation: string | null;
  /** When it was created. */
  readonly madeAtMs: number;
  /** When it expires. */
  readonly untilMs: number;
  /** `suspended`: the identity provider has refused the creator, or has not confirmed them for too long. */
  readonly state: 'valid' | 'expired' | 'revoked' | 'maker-disabled' | 'suspended';
}

const TOKEN_BYTES = 32;
const TOKEN_PREFIX = 'sgt_'; // Lets secret scanners find a token in a repository.
const ID_BYTES = 3; // Distinguishes a token from a later one with the same name.

const hashToken = (token: string): string => createHash('sha256').update(token).digest('hex');

type TokenRequest = Pick<TokenRow, 'scope' | 'organisation'> & { name: string; days: number };

export function tokensService(deps: ServiceDeps) {
  const { apiTokens } = deps.models;
  return {
    /** Newest first. */
    list: async (): Promise<readonly TokenRow[]> =>
      [...apiTokens.all()].reverse().map((token) => toTokenRow(token, deps)),
    /** The token is returned only here and is never stored. */
    async create(
      { name, scope, days, organisation }: TokenRequest,
      actor: Actor,
    ): Promise<{ readonly id: string; readonly token: string; readonly untilMs: number }> {
      const id = `${name}-${randomBytes(ID_BYTES).toString('hex')}`;
      const token = TOKEN_PREFIX + randomBytes(TOKEN_BYTES).toString('base64url');
      const command = {
        type: 'MakeApiToken' as const,
        tokenId: id,
        sha256: hashToken(token),
        maker: actor.actor,
        scope,
        days,
        organisation: organisation === null ? null : requireKnownOrganisation(deps.models, organisation),
      };
      const created = await perform(deps, apiTokenDecider, apiTokenStream(id), command, actor);
      if (created.status === 'absent') throw new Error('the new token is missing from the read model');
      return { id, token, untilMs: created.details.until };
    },
    async revoke({ id }: { id: string }, actor: Actor) {
      await perform(deps, apiTokenDecider, apiTokenStream(id), { type: 'RevokeApiToken' }, actor);
    },
    /** Returns the token in any state, or null if it never existed. */
    async find(token: string): Promise<TokenRow | null> {
      const sha256 = hashToken(token);
      const lookUp = () => [...apiTokens.all()].find(({ details }) => details.sha256 === sha256);
      const found = lookUp() ?? (await waitForCluster(deps).then(lookUp));
      return found ? toTokenRow(found, deps) : null;
    },
    /** `run` returns the response as JSON. */
    runIdempotent: createIdempotentRunner(deps),
  };
}

function toTokenRow(token: KnownApiToken, deps: ServiceDeps): TokenRow {
  const { tokenId: id, maker, scope, organisation, until: untilMs } = token.details;
  return {
    id,
    maker,
    scope,
    organisation,
    madeAtMs: token.createdAt,
    untilMs,
    state: getTokenState(token, deps),
  };
}

function getTokenState(
  { status, isCreatorDisabled, details, createdAt }: KnownApiToken,
  { models, nowMs }: ServiceDeps,
): TokenRow['state'] {
  if (status === 'revoked') return 'revoked';
  if (nowMs() >= details.until) return 'expired';
  if (isCreatorDisabled) return 'maker-disabled';
  const operator = /^operator\/(.+)$/.exec(details.maker)?.[1];
  return operator && models.signIn.isTokenSuspended(operator, createdAt, nowMs()) ? 'suspended' : 'valid';
}
