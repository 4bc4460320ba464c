import type { KeyUsage } from '#domain/pki/keys/key-record.ts';
import type { KeyResidence } from '#domain/pki/keys/key-storage-policy.ts';
import type { ResidentUse } from '#node/pki/keys/port.ts';

export interface ResidentKeyRow {
  readonly keyId: string;
  /** An email address or a CA's ID. */
  readonly owner: string;
  readonly usage: KeyUsage;
  readonly status: 'active' | 'retired' | 'revoked';
  /** Names of the gateways whose HSM has the key. Empty if they were removed or now use other tokens. */
  readonly gateways: readonly string[];
  /** Number of distinct tokens that hold the key. With only one, losing that token loses the key. */
  readonly tokens: number;
}

export interface ResidentKeys {
  /** Which kinds of new keys are generated in an HSM. */
  readonly residence: KeyResidence;
  /** Whether this gateway has an HSM configured. */
  readonly hasHsm: boolean;
  readonly keys: readonly ResidentKeyRow[];
  /** Usage statistics, with gateways by name. Null while the `keys` process does not respond. */
  readonly use: ResidentUse | null;
}

