/** What the management may do about the keys of whole mail domains, and of the company; errors as in `admin-request.ts`. */
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface SharedKey {
  /** As certificates and keys have it: `smime/…` or `openpgp/…`. */
  readonly id: string;
  readonly technology: 'smime' | 'openpgp';
  /** Null: it does not end. */
  readonly endsAtMs: number | null;
}

export interface SharedKeys {
  /** The OpenPGP key that certifies those of people; null: none was needed yet. */
  readonly company: SharedKey | null;
  /** Those in use. Earlier ones only open mail. */
  readonly domains: readonly { readonly domain: string; readonly keys: readonly SharedKey[] }[];
}

export interface DomainKeysService {
  list(): Promise<SharedKeys>;
  /**
   * The first ones, or new ones: another certificate, or for the same OpenPGP key another subkey to encrypt to. Gives their
   * ids.
   */
  renew(request: { domain: string; technology: 'smime' | 'openpgp' }, by: Actor): Promise<string[]>;
  /** The domain does not sign any more, and partners are sent no keys of it. Mail that they encrypt to them is still opened. */
  retire(request: { domain: string }, by: Actor): Promise<void>;
}
