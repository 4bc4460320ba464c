/**
 * The cluster-wide secrets: the keys that spooled messages and decision records are sealed to, and the key of the
 * status MAC.
 *
 * They are stored in the vault under the cluster key, so every gateway can open what another spooled and verify its
 * MACs. A removed gateway knows them, so its removal starts a new key version. The newest version seals and signs.
 */

import { type KeyObject, randomBytes } from 'node:crypto';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import {
  type BoxSecret,
  deriveBoxSecret,
  exportRawPublicKey,
  importBoxPrivateKey,
  newBoxKey,
  openWithSecret,
} from '#node/storage/spool/sealed-box.ts';
import { macWithKey } from './status-key.ts';
import type { VaultKeys } from './vault-keys.ts';

// Sealing key pairs: the private key is in the vault, and the public key in a file for the processes that seal.
//
// The newest version seals. Older ones still open what was sealed to them.

export const FIRST_KEY_VERSION = 0;

/** The first version has no number in its name. */
const versionedName = (name: string, keyVersion: number): string =>
  keyVersion === FIRST_KEY_VERSION ? name : `${name}/${keyVersion}`;

export class SealingKeys {
  readonly #vaultKeys: VaultKeys;
  readonly #name: string;
  /** Keyed by version. */
  readonly #keys = new Map<number, KeyObject>();

  /** `name` is the key's name in the vault. */
  constructor(vaultKeys: VaultKeys, name: string) {
    this.#vaultKeys = vaultKeys;
    this.#name = name;
  }

  /** Starts a version, unless this or another gateway already has. */
  async createVersion(keyVersion: number): Promise<void> {
    const generate = (): Buffer => newBoxKey().privateKey;
    const pkcs8 = await this.#vaultKeys.getOrCreateSecret(versionedName(this.#name, keyVersion), generate);
    pkcs8.fill(0);
  }

  /** Loads the versions that other gateways have started. `keyVersion` must exist, even if it is not listed yet. */
  async refresh(keyVersion: number): Promise<void> {
    const versions = new Set([
      ...(await this.#vaultKeys.listVersions(this.#name)),
      FIRST_KEY_VERSION,
      keyVersion,
    ]);
    for (const version of versions) {
      if (this.#keys.has(version)) continue;
      const pkcs8 = await this.#vaultKeys.find(versionedName(this.#name, version));
      if (!pkcs8) continue;
      this.#keys.set(version, importBoxPrivateKey(pkcs8));
      pkcs8.fill(0);
    }
  }

  /** Opens the box at the start of a sealed file. Rejects with `malformed` if it is not sealed to this cluster. */
  async openBox(sealedBox: Uint8Array): Promise<Buffer> {
    return openWithSecret(await this.deriveBoxSecret(sealedBox), sealedBox);
  }

  /** The secret for this box and all others with the same ephemeral key. Rejects like `openBox`. */
  async deriveBoxSecret(sealedBox: Uint8Array): Promise<BoxSecret> {
    const found = this.#tryAll(sealedBox);
    if (found) return found;
    await this.refresh(this.#newestVersion()); // It may have been sealed by a gateway that learnt of a new version first.
    const retried = this.#tryAll(sealedBox);
    if (!retried)
      throw new KeysError('malformed', `the box is not sealed to a ${this.#name} of this cluster`);
    return retried;
  }

  /**
   * Writes the raw public key, if there is one. The file is written only if it differs, so that readers never see a
   * partial key.
   */
  publish(path: string): void {
    const key = this.#keys.get(this.#newestVersion());
    if (!key) return;
    const raw = exportRawPublicKey(key);
    if (!readIfExists(path)?.equals(raw)) writeDurable(path, raw, WORLD_READABLE_MODE);
  }

  #newestVersion(): number {
    return Math.max(FIRST_KEY_VERSION, ...this.#keys.keys());
  }

  #tryAll(sealedBox: Uint8Array): BoxSecret | null {
    for (const keyVersion of [...this.#keys.keys()].sort((a, b) => b - a)) {
      try {
        const secret = deriveBoxSecret(this.#keys.get(keyVersion)!, sealedBox);
        openWithSecret(secret, sealedBox);
        // Return a copy: the cached secret is zeroed on eviction, possibly before this one is sent.
        return { ...secret, shared: Uint8Array.from(secret.shared) };
      } catch {
        // Sealed to another version, or to none.
      }
    }
    return null;
  }
}

const MAC_KEY_BYTES = 32;
const SPOOL = 'spool-key';
/** Has the `spool-key` prefix so that an older version that rotates the cluster key rewraps it too. */
const DECISIONS = 'spool-key-decisions';
const MAC = 'mac-key/status-header';

export class ClusterSecrets {
  readonly spool: SealingKeys;
  readonly decisions: SealingKeys;
  readonly #vaultKeys: VaultKeys;
  #macKeyVersion = -1;
  #macKey: Buffer = Buffer.alloc(0);

  constructor(vaultKeys: VaultKeys) {
    this.#vaultKeys = vaultKeys;
    this.spool = new SealingKeys(vaultKeys, SPOOL);
    this.decisions = new SealingKeys(vaultKeys, DECISIONS);
  }

  /**
   * Creates the first version if it is missing, except for `decisions` (see `createDecisionsKey`). Anything that cannot be
   * loaded now is loaded on first use.
   */
  async load(): Promise<void> {
    await this.#createMailKeys(FIRST_KEY_VERSION);
    await this.refresh(FIRST_KEY_VERSION);
  }

  /**
   * Separate from `load`, because a gateway that was upgraded while the log is read-only must still open its messages,
   * which does not need this key.
   */
  async createDecisionsKey(): Promise<void> {
    await this.decisions.createVersion(FIRST_KEY_VERSION);
    await this.decisions.refresh(FIRST_KEY_VERSION);
  }

  /** Starts a version, unless this or another gateway already has. */
  async createVersion(keyVersion: number): Promise<void> {
    await this.#createMailKeys(keyVersion);
    await this.decisions.createVersion(keyVersion);
  }

  async #createMailKeys(keyVersion: number): Promise<void> {
    await this.spool.createVersion(keyVersion);
    const mac = await this.#vaultKeys.getOrCreateSecret(versionedName(MAC, keyVersion), () =>
      randomBytes(MAC_KEY_BYTES),
    );
    mac.fill(0);
  }

  /** Loads the versions that other gateways have started. `keyVersion` must exist, even if it is not listed yet. */
  async refresh(keyVersion: number): Promise<void> {
    await this.spool.refresh(keyVersion);
    await this.decisions.refresh(keyVersion);
    const macs = [...(await this.#vaultKeys.listVersions(MAC)), FIRST_KEY_VERSION, keyVersion];
    for (const version of macs.sort((a, b) => b - a)) {
      if (version <= this.#macKeyVersion) return;
      const key = await this.#vaultKeys.find(versionedName(MAC, version));
      if (!key) continue;
      this.#macKeyVersion = version;
      this.#macKey = key;
    }
  }

  async statusMac(data: Uint8Array): Promise<Buffer> {
    if (this.#macKeyVersion < FIRST_KEY_VERSION) await this.load();
    return macWithKey(this.#macKey, data);
  }

  /** Writes the public keys for `receive` and `protect`. */
  publish({ spoolPublicKey, decisionsPublicKey }: Layout): void {
    this.spool.publish(spoolPublicKey);
    this.decisions.publish(decisionsPublicKey);
  }
}
