/** Where the cluster key lives, for the management: what is missing before it can move into security modules, and the move. */
import type { KeyHome } from '#domain/cluster/key-home.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface MasterKeyStatus {
  readonly home: KeyHome;
  /** Under way; null: nothing is. */
  readonly move: {
    readonly to: KeyHome;
    readonly sinceMs: number;
    readonly by: string;
    readonly reason: string;
    /** Values wrapped anew by this gateway; null: another one does it, or it has not begun. */
    readonly progress: { readonly done: number; readonly of: number } | null;
    /** What keeps this gateway from going on; empty: nothing. */
    readonly problem: string;
  } | null;
  readonly gateways: readonly {
    readonly node: string;
    readonly name: string;
    /** `pkcs11:` URI; null: it has told none. */
    readonly token: string | null;
    /** Of the token's wrapping key, as `sealgate hsm key` shows it. */
    readonly sha256: string | null;
  }[];
  /** Tokens of removed gateways that the token of `gateway` would still give the cluster key to. */
  readonly surplus: readonly { readonly gateway: string; readonly sha256: string }[];
  readonly missing: readonly {
    /** Name of the gateway where it is to be done. */
    readonly gateway: string;
    /** What its security officer marks as trusted: the key of another gateway's token. Null: the gateway has no token that will do. */
    readonly trust: { readonly gateway: string; readonly key: string } | null;
    /** The mechanism that its token lacks. */
    readonly lacks?: string;
    /** `lacks` is a guard that the token ignores: whoever has its PIN could take the cluster key out. */
    readonly givesKeyAway?: boolean;
  }[];
}

export interface MasterKeyService {
  status(): Promise<MasterKeyStatus>;
  move(request: { readonly to: KeyHome }, by: Actor): Promise<void>;
}
