/** What the management may do about the servers that stamp signatures with the time; shapes and errors as in `admin-request.ts`. */
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface TimeStampServerRow {
  readonly url: string;
  readonly user: string | null;
  readonly policy: string | null;
  /** Whose stamps count, beside those below a trust anchor. */
  readonly trusted: readonly {
    readonly name: string;
    /** SHA-256, hex. */
    readonly fingerprint: string;
    readonly notAfterMs: number;
  }[];
}

/** What is absent stays as it is; null: none. */
export interface TimeStampServerChange {
  readonly url: string;
  readonly user?: string | null | undefined;
  readonly password?: string | undefined;
  readonly policy?: string | null | undefined;
  /** A file of certificates: PEM, DER or P7B. */
  readonly trusted?: { readonly base64: string } | null | undefined;
}

export type TimeStampTrial =
  | { readonly ok: true; readonly atMs: number; readonly authority: string; readonly tookMs: number }
  | { readonly ok: false; readonly why: string };

export interface TimeStampsService {
  /** In the order in which they are asked. */
  servers(): Promise<readonly TimeStampServerRow[]>;
  set(request: TimeStampServerChange, by: Actor): Promise<void>;
  remove(request: { readonly url: string }, by: Actor): Promise<void>;
  /** Asks a server that is set for a time stamp, as for a mail; it is thrown away. */
  try(request: { readonly url: string }): Promise<TimeStampTrial>;
}
