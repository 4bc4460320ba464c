/** Tokens of the API for machines, and changes that they ask for once. Shapes and errors as in `admin-request.ts`. */
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface TokenRow {
  /** Its name and some random digits. */
  readonly id: string;
  /** `operator/<id>`, or `cli`. */
  readonly maker: string;
  readonly scope: readonly string[];
  /** Null: whatever its maker sees. */
  readonly organisation: string | null;
  readonly madeAtMs: number;
  readonly untilMs: number;
  readonly state: 'valid' | 'expired' | 'revoked' | 'maker-disabled';
}

export interface KeyedRequest {
  /** As the client sent them. */
  readonly token: string;
  readonly key: string;
  readonly actor: string;
  readonly procedure: string;
  /** As the procedure declares. */
  readonly storesResponse?: true | undefined;
  readonly input: unknown;
}

export interface TokensService {
  /** Newest first. */
  list(): Promise<readonly TokenRow[]>;
  /** The token is in this answer and nowhere else. */
  make(
    request: { name: string; scope: readonly string[]; days: number; organisation: string | null },
    by: Actor,
  ): Promise<{ readonly id: string; readonly token: string; readonly untilMs: number }>;
  revoke(request: { id: string }, by: Actor): Promise<void>;
  /** In whatever state it is; null: there never was such a token. */
  find(token: string): Promise<TokenRow | null>;
  /** `run` gives the answer as JSON. */
  once(request: KeyedRequest, run: () => Promise<string>): Promise<{ json: string; isReplay: boolean }>;
}
