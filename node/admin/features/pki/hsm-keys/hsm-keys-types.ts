/** What the admin server may do about private keys in hardware security modules (HSM); shapes and errors as in `admin-request.ts`. */
import type { KeyUsage } from '#domain/pki/keys/key-record.ts';
import type { KeyResidence } from '#domain/pki/keys/key-storage-policy.ts';
import type { ResidentUse } from '#node/pki/keys/port.ts';

export interface ResidentKeyRow {
  readonly keyId: string;
  /** A mail address, or the id of an authority. */
  readonly owner: string;
  readonly usage: KeyUsage;
  readonly status: 'active' | 'retired' | 'revoked';
  /** Names of those that reach it in their module. None: its gateways were removed, or have other tokens now. */
  readonly gateways: readonly string[];
  /** How many different tokens these have. One: with that token the key is lost. */
  readonly tokens: number;
}

export interface ResidentKeys {
  /** Which new keys are made in a module. */
  readonly residence: KeyResidence;
  /** This gateway has one in its settings. */
  readonly hasHsm: boolean;
  readonly keys: readonly ResidentKeyRow[];
  /** Gateways by their names. Null while the process `keys` does not answer. */
  readonly use: ResidentUse | null;
}

export interface FoundHandles {
  /** This gateway had no handle of them, or one of another token. */
  readonly added: number;
  /** It had no handle of them, and its token has not got them. */
  readonly lacking: number;
  /** It had a handle of them, and its token no longer has them. */
  readonly withdrawn: number;
}
