/**
 * The cluster's own secrets that are no one's: the keys that spooled mails and records of decisions are sealed to, and the
 * key of the status MAC.
 *
 * They lie in the vault under the cluster key, so every gateway opens what another one spooled and knows its marks. A
 * removed gateway knows them, so another series is begun then: the newest one seals and marks.
 */

import type { KeyObject } from 'node:crypto';
import { createHash, createHmac, createSecretKey, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { SHOWN_MODE } from '#node/platform/files/modes.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import {
  type BoxSecret,
  boxPrivateKey,
  boxSecretOf,
  newBoxKey,
  openWithSecret,
  rawPublicKey,
} from '#node/storage/spool/sealed-box.ts';
import type { VaultKeys } from './vault-keys.ts';

// A key pair of the cluster that files are sealed to: the private half lies in the vault, the public one in a file for
// whoever seals.
//
// A removed gateway knows it, so another series is begun then: the newest one seals, the older ones still open what was
// sealed to them.

export const FIRST_SERIES = 0;

/** The first series has no number in its name. */
const nameOfSeries = (name: string, series: number): string =>
  series === FIRST_SERIES ? name : `${name}/${series}`;

export class SealingKeys {
  readonly #vaultKeys: VaultKeys;
  readonly #name: string;
  /** Of each series. */
  readonly #keys = new Map<number, KeyObject>();

  /** `name`: in the vault. */
  constructor(vaultKeys: VaultKeys, name: string) {
    this.#vaultKeys = vaultKeys;
    this.#name = name;
  }

  /** Begins a series; one that was begun already, here or on another gateway, stays as it is. */
  async begin(series: number): Promise<void> {
    const make = (): Buffer => newBoxKey().privateKey;
    const pkcs8 = await this.#vaultKeys.secret(nameOfSeries(this.#name, series), make);
    pkcs8.fill(0);
  }

  /** Loads the series that other gateways have started. `series` must exist, even if it is not listed here yet. */
  async refresh(series: number): Promise<void> {
    const all = new Set([...(await this.#vaultKeys.series(this.#name)), FIRST_SERIES, series]);
    for (const item of all) {
      if (this.#keys.has(item)) continue;
      const pkcs8 = await this.#vaultKeys.existing(nameOfSeries(this.#name, item));
      if (!pkcs8) continue;
      this.#keys.set(item, boxPrivateKey(pkcs8));
      pkcs8.fill(0);
    }
  }

  /** Opens the box in front of a sealed file. `malformed` when it is not sealed to this cluster. */
  async openBox(box: Uint8Array): Promise<Buffer> {
    return openWithSecret(await this.secretOf(box), box);
  }

  /** For this box and the others of its ephemeral key. `malformed` as above. */
  async secretOf(box: Uint8Array): Promise<BoxSecret> {
    const found = this.#tryAll(box);
    if (found) return found;
    await this.refresh(this.#newest()); // Sealed by a gateway that has heard of a new series before this one.
    const again = this.#tryAll(box);
    if (!again) throw new KeysError('malformed', `the box is not sealed to a ${this.#name} of this cluster`);
    return again;
  }

  /** The raw public half, once there is one. Written only when it differs, so that a reader never sees half of it. */
  publish(path: string): void {
    const key = this.#keys.get(this.#newest());
    if (!key) return;
    const raw = rawPublicKey(key);
    if (!readIfExists(path)?.equals(raw)) writeDurable(path, raw, SHOWN_MODE);
  }

  #newest(): number {
    return Math.max(FIRST_SERIES, ...this.#keys.keys());
  }

  #tryAll(box: Uint8Array): BoxSecret | null {
    for (const series of [...this.#keys.keys()].sort((a, b) => b - a)) {
      try {
        const secret = boxSecretOf(this.#keys.get(series)!, box);
        openWithSecret(secret, box);
        // Of its own: the one that is kept there is erased when many others come, perhaps before this one is sent.
        return { ...secret, shared: Uint8Array.from(secret.shared) };
      } catch {
        // Sealed to another series, or to none.
      }
    }
    return null;
  }
}

const MAC_KEY_BYTES = 32;
const SPOOL = 'spool-key';
/** Begins like the other one: a gateway of an older version that replaces the cluster key wraps it anew, too. */
const DECISIONS = 'spool-key-decisions';
const MAC = 'mac-key/status-header';

export class ClusterSecrets {
  readonly spool: SealingKeys;
  readonly decisions: SealingKeys;
  readonly #vaultKeys: VaultKeys;
  #macSeries = -1;
  #macKey: Buffer = Buffer.alloc(0);

  constructor(vaultKeys: VaultKeys) {
    this.#vaultKeys = vaultKeys;
    this.spool = new SealingKeys(vaultKeys, SPOOL);
    this.decisions = new SealingKeys(vaultKeys, DECISIONS);
  }

  /**
   * Makes those of the first series where there are none yet; but for `decisions`, see `beginDecisions`. What could not be
   * loaded is loaded when it is first needed.
   */
  async load(): Promise<void> {
    await this.#beginMail(FIRST_SERIES);
    await this.refresh(FIRST_SERIES);
  }

  /** Apart: a gateway that was upgraded while the log takes no changes must open its mails, and can do so without this. */
  async beginDecisions(): Promise<void> {
    await this.decisions.begin(FIRST_SERIES);
    await this.decisions.refresh(FIRST_SERIES);
  }

  /** Begins a series; one that was begun already, here or on another gateway, stays as it is. */
  async begin(series: number): Promise<void> {
    await this.#beginMail(series);
    await this.decisions.begin(series);
  }

  async #beginMail(series: number): Promise<void> {
    await this.spool.begin(series);
    const mac = await this.#vaultKeys.secret(nameOfSeries(MAC, series), () => randomBytes(MAC_KEY_BYTES));
    mac.fill(0);
  }

  /** Loads the series that other gateways have started. `series` must exist, even if it is not listed here yet. */
  async refresh(series: number): Promise<void> {
    await this.spool.refresh(series);
    await this.decisions.refresh(series);
    const macs = [...(await this.#vaultKeys.series(MAC)), FIRST_SERIES, series];
    for (const item of macs.sort((a, b) => b - a)) {
      if (item <= this.#macSeries) return;
      const key = await this.#vaultKeys.existing(nameOfSeries(MAC, item));
      if (!key) continue;
      this.#macSeries = item;
      this.#macKey = key;
    }
  }

  async statusMac(data: Uint8Array): Promise<Buffer> {
    if (this.#macSeries < FIRST_SERIES) await this.load();
    return createHmac('sha256', createSecretKey(this.#macKey)).update(data).digest();
  }

  /** The public halves, for `receive` and `protect`. */
  publish({ spoolPublicKey, decisionsPublicKey }: Layout): void {
    this.spool.publish(spoolPublicKey);
    this.decisions.publish(decisionsPublicKey);
  }
}

// The key of the status MAC that gateways share which are no cluster: one stands before a content scanner, one behind it. In
// a cluster the key is among the secrets of the cluster (cluster-secrets.ts).

const CHARACTERS_MIN = 32; // `openssl rand -base64 32` gives 44.

/** Throws with the path when the file cannot serve: a gateway that used another key would have its word thrown away. */
export function readStatusKey(path: string): Buffer {
  const text = readFileSync(path, 'utf8').trim();
  if (text.length < CHARACTERS_MIN)
    throw new Error(`statusKeyFile ${path}: at least ${CHARACTERS_MIN} characters are needed`);
  return createHash('sha256').update(`sealgate status key\n${text}`).digest();
}

export const macBy = (key: Buffer, data: Uint8Array): Buffer =>
  createHmac('sha256', createSecretKey(key)).update(data).digest();
