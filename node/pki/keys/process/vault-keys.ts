/**
 * The keys that lie in the vault under the cluster key: the data key of each subject, the cluster's own keys (spool,
 * status header), and the private keys of its own authorities.
 *
 * Names in the vault: `data-key/<subject>`, `spool-key[-decisions][/<series>]`, `mac-key/<purpose>[/<series>]`,
 * `node-ca/<authority>-<series>`, `token-key/<purpose>`, `order-key`, `webmail-names`.
 * Deleting `data-key/<subject>` erases the subject: no copy of a data key is kept here.
 */

import { randomBytes } from 'node:crypto';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import type { SealedSecret, SecretPlace } from '../port.ts';
import type { ClusterKey } from './cluster-key.ts';
import { openSecret, type SecretForm, sealSecret } from './sealed-secret.ts';

const KEY_BYTES = 32;

type VaultOfKeys = Pick<VaultPort, 'get' | 'put' | 'replace' | 'names'>;

export class VaultKeys {
  readonly #vault: VaultOfKeys;
  readonly #clusterKey: ClusterKey;

  constructor(vault: VaultOfKeys, clusterKey: ClusterKey) {
    this.#vault = vault;
    this.#clusterKey = clusterKey;
  }

  /** The data key of a subject, made at its first secret. The caller zeroes it after use. */
  dataKeyFor(subject: string): Promise<Buffer> {
    return this.secret(`data-key/${subject}`, () => randomBytes(KEY_BYTES));
  }

  /** The data key of a subject that has secrets. `no-such-key` when the subject was erased. */
  async existingDataKey(subject: string): Promise<Buffer> {
    const name = `data-key/${subject}`;
    const wrapped = await this.#vault.get(name);
    if (!wrapped) throw new KeysError('no-such-key', 'the subject of this key was erased');
    return this.#clusterKey.unwrap(name, wrapped);
  }

  /** Seals a secret under the data key of its subject, for the event at `place`. */
  async seal(
    subject: string,
    place: SecretPlace,
    form: SecretForm,
    secret: Uint8Array,
  ): Promise<SealedSecret> {
    const dataKey = await this.dataKeyFor(subject);
    try {
      return sealSecret(dataKey, subject, place, form, secret);
    } finally {
      dataKey.fill(0);
    }
  }

  /** Opens a secret of the event at `place`. The caller zeroes it after use. */
  async open(sealed: SealedSecret, place: SecretPlace): Promise<{ form: SecretForm; secret: Buffer }> {
    const dataKey = await this.existingDataKey(sealed.subject);
    try {
      return openSecret(dataKey, sealed, place);
    } finally {
      dataKey.fill(0);
    }
  }

  /** Null when there is none under this name. */
  async existing(name: string): Promise<Buffer | null> {
    const wrapped = await this.#vault.get(name);
    return wrapped && this.#clusterKey.unwrap(name, wrapped);
  }

  /** Numbers of the series of a secret, `<name>/<number>`, as far as they have come to this gateway. */
  async series(name: string): Promise<number[]> {
    const names = await this.#vault.names(`${name}/`);
    return names
      .map((item) => Number(item.slice(name.length + 1)))
      .filter((n) => Number.isSafeInteger(n) && n > 0);
  }

  /** A secret of the cluster under `name`; the one that `make` yields is kept when there is none yet. */
  async secret(name: string, make: () => Buffer): Promise<Buffer> {
    const found = await this.existing(name);
    if (found) return found;
    const clusterKey = this.#clusterKey;
    // What is wrapped from now on must be closed to a gateway that was removed meanwhile.
    await clusterKey.refresh();
    const fresh = make();
    const own = await clusterKey.wrap(name, fresh);
    fresh.fill(0);
    // Another gateway may do the same now: what stands afterwards counts.
    const wrapped = await this.#vault.put(name, own, { onlyIfAbsent: true });
    const secret = await clusterKey.unwrap(name, wrapped);
    // While it was put the key may have been moved, and then the one that wrapped it is nowhere any more.
    await clusterKey.refresh();
    if (!clusterKey.isCurrent(name, wrapped))
      await this.#vault.replace(name, wrapped, await clusterKey.wrap(name, secret));
    return secret;
  }
}
