/**
 * A key pair of the cluster that files are sealed to: the private half lies in the vault, the public one in a file for
 * whoever seals.
 *
 * A removed gateway knows it, so another series is begun then: the newest one seals, the older ones still open what was
 * sealed to them.
 */

import type { KeyObject } from 'node:crypto';
import { KeysError } from '#node/pki/keys/keys-error.ts';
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

export const FIRST_SERIES = 0;

/** The first series has no number in its name. */
export const nameOfSeries = (name: string, series: number): string =>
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

  /** Reads what other gateways have begun; `series`: one that must be there, though it may not have been told here yet. */
  async refresh(series: number): Promise<void> {
    const all = new Set([...(await this.#vaultKeys.series(this.#name)), FIRST_SERIES, series]);
    for (const one of all) {
      if (this.#keys.has(one)) continue;
      const pkcs8 = await this.#vaultKeys.existing(nameOfSeries(this.#name, one));
      if (!pkcs8) continue;
      this.#keys.set(one, boxPrivateKey(pkcs8));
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
