/**
 * The keys stored in the vault under the cluster key: each subject's data key, the cluster secrets (spool, status
 * header), and the private keys of the cluster's internal CAs.
 *
 * Vault names: `data-key/<subject>`, `spool-key[-decisions][/<version>]`, `mac-key/<purpose>[/<version>]`,
 * `node-ca/<authority>-<version>`, `token-key/<purpose>`, `order-key`, `webmail-names`. Deleting `data-key/<subject>`
 * erases the subject, since data keys are never cached here. A subject is the owner of a secret, such as a user.
 *
 * Without a majority, a new data key goes into the offline journal instead, under a subject with a unique suffix. It is
 * wrapped with JOURNAL_KEY, because the other gateways may discard the cluster key before the journal is merged.
 */

import { createPrivateKey, type KeyObject, type KeyPairKeyObjectResult, randomBytes } from 'node:crypto';
import { offlineSubject, type SealedSecret, subjectOwner } from '#domain/pki/keys/sealed-secret.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { OfflinePort } from '#node/storage/ledger/offline-port.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import type { SecretEventRef } from '../port.ts';
import type { ClusterKey } from './cluster-key.ts';
import { openSecret, type SecretForm, sealSecret } from './sealed-secret.ts';
import { SoftwareClusterKey, type WrappingKey } from './wrapping.ts';

const KEY_BYTES = 32;
/** Under a prefix whose values every release rewraps when it rotates the cluster key. */
const JOURNAL_KEY = 'token-key/offline-journal';
/** While this entry exists, each new private key of a user gets a data key of its own. Its value has no meaning. */
const SEPARATE_DATA_KEYS = 'seal-apart';

type KeyVault = Pick<VaultPort, 'get' | 'put' | 'replace' | 'names'>;

export type OfflineKeys = Pick<OfflinePort, 'status' | 'addDataKey' | 'dataKey'>;

interface SubjectKey {
  readonly subject: string;
  readonly dataKey: Buffer;
}

const generateKey = (): Buffer => randomBytes(KEY_BYTES);

export class VaultKeys {
  readonly #vault: KeyVault;
  readonly #clusterKey: ClusterKey;
  readonly #offline: OfflineKeys | null;

  constructor(vault: KeyVault, clusterKey: ClusterKey, offline: OfflineKeys | null = null) {
    this.#offline = offline;
    this.#vault = vault;
    this.#clusterKey = clusterKey;
  }

  /** A subject's existing data key. Rejects with `no-such-key` if the subject was erased. */
  async getDataKey(subject: string): Promise<Buffer> {
    const dataKey = (await this.#findInJournal(subject)) ?? (await this.find(`data-key/${subject}`));
    if (!dataKey) throw new KeysError('no-such-key', 'the subject of this key was erased');
    return dataKey;
  }

  /** Seals a secret for the event at `eventRef` under its subject's data key, which is created on first use. */
  async seal(
    subject: string,
    eventRef: SecretEventRef,
    form: SecretForm,
    secret: Uint8Array,
  ): Promise<SealedSecret> {
    const { dataKey, subject: sealingSubject } = await this.#getOrCreateDataKey(subjectOwner(subject));
    try {
      return sealSecret(dataKey, sealingSubject, eventRef, form, secret);
    } finally {
      dataKey.fill(0);
    }
  }

  async #getOrCreateDataKey(owner: string): Promise<SubjectKey> {
    const uniqueSubject = offlineSubject(owner, randomBytes(8).toString('hex'));
    const offline = /^(person|partner)\//.test(owner) ? this.#offline : null;
    if (offline && (await offline.status()).active) return this.#addToJournal(offline, owner, uniqueSubject);
    const isSeparate = owner.startsWith('person/') && (await this.#vault.get(SEPARATE_DATA_KEYS));
    const subject = isSeparate ? uniqueSubject : owner;
    return { subject, dataKey: await this.getOrCreateSecret(`data-key/${subject}`, generateKey) };
  }

  /** The journal decides which subject and key are used. */
  async #addToJournal(offline: OfflineKeys, owner: string, candidate: string): Promise<SubjectKey> {
    const fresh = generateKey();
    const wrapped = await this.#withJournalKey((key) => key.wrap(candidate, fresh)).finally(() =>
      fresh.fill(0),
    );
    const { subject, wrapped: stored } = await offline.addDataKey({ owner, subject: candidate, wrapped });
    return { subject, dataKey: await this.#unwrapFromJournal(subject, stored) };
  }

  /**
   * Must precede the first move of a key into an HSM. A user's data key is deleted once all that it seals has been
   * moved, and must not meanwhile seal a new key, which would be lost.
   */
  async enableSeparateDataKeys(): Promise<void> {
    if (!(await this.#vault.get(SEPARATE_DATA_KEYS)))
      await this.#vault.put(SEPARATE_DATA_KEYS, randomBytes(16), { onlyIfAbsent: true });
  }

  async #findInJournal(subject: string): Promise<Buffer | null> {
    const wrapped = subject === subjectOwner(subject) ? null : await this.#offline?.dataKey(subject);
    return wrapped ? this.#unwrapFromJournal(subject, wrapped) : null;
  }

  async #unwrapFromJournal(subject: string, wrapped: Uint8Array): Promise<Buffer> {
    const dataKey = await this.#withJournalKey((key) => key.unwrap(subject, wrapped));
    if (!dataKey) throw new KeysError('unavailable', 'a data key in the offline journal cannot be unwrapped');
    return dataKey;
  }

  async #withJournalKey<T>(use: (key: WrappingKey) => Promise<T>): Promise<T> {
    const key = new SoftwareClusterKey(await this.getOrCreateSecret(JOURNAL_KEY, generateKey));
    return use(key).finally(() => key.destroy());
  }

  /** Creates the key of the offline journals if it does not exist yet, which needs a majority. */
  prepareJournal(): Promise<void> {
    return this.#withJournalKey(async () => {});
  }

  /** Stores a data key from the offline journal in the vault, under the current cluster key. */
  async replicate(subject: string): Promise<void> {
    const dataKey = await this.getDataKey(subject);
    (await this.getOrCreateSecret(`data-key/${subject}`, () => dataKey)).fill(0);
    dataKey.fill(0);
  }

  /** Opens a secret of the event at `eventRef`. The caller zeroes it after use. */
  async open(sealed: SealedSecret, eventRef: SecretEventRef): Promise<{ form: SecretForm; secret: Buffer }> {
    const dataKey = await this.getDataKey(sealed.subject);
    try {
      return openSecret(dataKey, sealed, eventRef);
    } finally {
      dataKey.fill(0);
    }
  }

  /** Returns null if there is no such secret. */
  async find(name: string): Promise<Buffer | null> {
    const wrapped = await this.#vault.get(name);
    return wrapped && this.#clusterKey.unwrap(name, wrapped);
  }

  /** The version numbers of a secret (`<name>/<number>`) that have replicated to this gateway. */
  async listVersions(name: string): Promise<number[]> {
    const names = await this.#vault.names(`${name}/`);
    return names
      .map((item) => Number(item.slice(name.length + 1)))
      .filter((n) => Number.isSafeInteger(n) && n > 0);
  }

  /** Returns the cluster secret `name`, storing the result of `generate` if it does not exist yet. */
  async getOrCreateSecret(name: string, generate: () => Buffer): Promise<Buffer> {
    const found = await this.find(name);
    if (found) return found;
    const clusterKey = this.#clusterKey;
    // Use the newest key, which a gateway that was removed meanwhile does not know.
    await clusterKey.refresh();
    const fresh = generate();
    const candidate = await clusterKey.wrap(name, fresh);
    fresh.fill(0);
    // Another gateway may be doing the same, so use whichever value was stored.
    const wrapped = await this.#vault.put(name, candidate, { onlyIfAbsent: true });
    const secret = await clusterKey.unwrap(name, wrapped);
    // The cluster key may have been moved meanwhile, in which case the one that wrapped this value is about to be gone.
    await clusterKey.refresh();
    if (!clusterKey.isCurrent(name, wrapped))
      await this.#vault.replace(name, wrapped, await clusterKey.wrap(name, secret));
    return secret;
  }

  /** Returns the private key `name`, storing the result of `generate` if it does not exist yet. */
  async getOrCreatePrivateKey(name: string, generate: () => KeyPairKeyObjectResult): Promise<KeyObject> {
    const pkcs8 = await this.getOrCreateSecret(name, () =>
      generate().privateKey.export({ format: 'der', type: 'pkcs8' }),
    );
    try {
      return createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
    } finally {
      pkcs8.fill(0);
    }
  }
}
