/** Erasure of what is held about one address, for the management. */
import type { ErasedKind, Remaining } from '#domain/users/erasure/erasure.ts';
import type { Consequence } from '#domain/users/erasure/statement.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface ErasurePreview {
  /** Canonical, in lower case. */
  readonly address: string;
  /** False: nothing is held that can be erased. */
  readonly isPossible: boolean;
  readonly goes: readonly { readonly kind: ErasedKind; readonly count: number }[];
  readonly remains: readonly Remaining[];
  readonly follows: readonly Consequence[];
  /** Of the same person, as far as lists know: each is erased by itself. */
  readonly otherAddresses: readonly string[];
  /** Mails from or to it that are queued or held, and gateways that did not say what they have. */
  readonly waiting: { readonly mails: number; readonly silent: readonly string[] };
}

export interface ErasureRow {
  readonly address: string;
  /** Of the statement in the log; null while it is under way. */
  readonly position: string | null;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
}

export interface ErasureService {
  preview(request: { address: string }): Promise<ErasurePreview>;
  /** `confirm`: the address once more. Refused while mail waits, unless `despiteWaiting`. */
  erase(
    request: { address: string; confirm: string; despiteWaiting: boolean },
    by: Actor,
  ): Promise<ErasureRow>;
  /** Newest first. */
  list(): Promise<readonly ErasureRow[]>;
  /** The signed statement of the last erasure of the address, or of that at `position`, as a text file. */
  proof(request: { address: string; position: string | null }): Promise<string>;
}
