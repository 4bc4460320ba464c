/**
 * The life cycle of a REST API token: created, then revoked or expired (`until`).
 *
 * Stream `api-token/<id>`. The log stores only the token's SHA-256. With 256 random bits, the token cannot be
 * brute-forced.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

export const apiTokenStream = (tokenId: string): string => `api-token/${tokenId}`;

/** A forgotten token expires within a year. */
export const TOKEN_DAYS_MAX = 366;

export interface ApiTokenDetails {
  /** The name its creator chose, plus some random digits. */
  readonly tokenId: string;
  /** Hex. */
  readonly sha256: string;
  /** The token's creator: `operator/<id>`, or `cli`. */
  readonly maker: string;
  /** The scope names defined in `token-scope.ts`. */
  readonly scope: readonly string[];
  /** The only organisation that the token can access, or null for everything its creator can. */
  readonly organisation: string | null;
  /** When the token expires. */
  readonly until: Instant;
}

export type ApiTokenCommand = Timed<
  ({ type: 'MakeApiToken'; days: number } & Omit<ApiTokenDetails, 'until'>) | { type: 'RevokeApiToken' }
>;

export type ApiTokenEvent = Timed<({ type: 'ApiTokenMade' } & ApiTokenDetails) | { type: 'ApiTokenRevoked' }>;

type ApiTokenRefusal = 'already-exists' | 'unknown' | 'malformed';

export type ApiToken =
  | { readonly status: 'absent' }
  | { readonly status: 'made' | 'revoked'; readonly details: ApiTokenDetails; readonly createdAt: Instant };

export const apiTokenDecider: Decider<ApiTokenCommand, ApiTokenEvent, ApiToken, ApiTokenRefusal> = {
  initialState: { status: 'absent' },
  schemas: { ApiTokenMade: 1, ApiTokenRevoked: 1 },

  decide(command, token) {
    if (command.type === 'RevokeApiToken') {
      if (token.status === 'absent') return refuse('unknown');
      return token.status === 'revoked' ? accept() : accept({ type: 'ApiTokenRevoked', at: command.at });
    }
    const { tokenId, sha256, maker, scope, organisation, days, at } = command;
    if (token.status !== 'absent') return refuse('already-exists');
    if (scope.length === 0 || days < 1 || days > TOKEN_DAYS_MAX) return refuse('malformed');
    const until = at + days * DAY_MS;
    return accept({ type: 'ApiTokenMade', tokenId, sha256, maker, scope, organisation, until, at });
  },

  evolve(token, event) {
    if (event.type === 'ApiTokenRevoked')
      return token.status === 'absent' ? token : { ...token, status: 'revoked' };
    const { tokenId, sha256, maker, scope, organisation, until, at } = event;
    return { status: 'made', details: { tokenId, sha256, maker, scope, organisation, until }, createdAt: at };
  },
};

// The actor recorded in events: the token and its creator, who is accountable for it.

export const tokenActor = (tokenId: string, creator: string): string => `token/${tokenId} of ${creator}`;

/** Null if the actor is not a token. */
export const parseTokenId = (actor: string): string | null => /^token\/(\S+) of /.exec(actor)?.[1] ?? null;

/** The token's creator if the actor is a token, otherwise the actor itself. */
export const accountableActor = (actor: string): string => actor.replace(/^token\/\S+ of /, '');
