/**
 * The vault's mutable key space in the log's LevelDB. Values are small, opaque to `consensus/`, and durable once a
 * write resolves. The vault stores wrapped keys next to the event log; unlike events, its entries can be erased.
 */
import { LogError } from './event-log.ts';
import { parseVaultKey, sideRange, vaultKey } from './level-keys.ts';
import type { LevelStore } from './level-store.ts';
import type { VaultStore } from './local-log.ts';
import { decodeSideEntry } from './side-entry.ts';

const NAME_BYTES_MAX = 512; // `data-key/` plus an email address.
const CHUNK_ENTRIES = 500;
const VALUE_BYTES_MAX = 64 * 1024; // A wrapped key is a few hundred bytes.

export class VaultSpace implements VaultStore {
  readonly #store: LevelStore;

  constructor(store: LevelStore) {
    this.#store = store;
  }

  async get(name: string): Promise<Uint8Array | null> {
    const key = toVaultKey(name);
    const stored = await this.#store.db.get(key);
    if (stored) return decodeSideEntry(key, stored);
    const { damage } = this.#store;
    if (damage) throw new LogError('log-damaged', damage.reason, damage.position);
    return null;
  }

  put(name: string, value: Uint8Array, options: { onlyIfAbsent?: boolean } = {}): Promise<Uint8Array> {
    const key = toVaultKey(name);
    if (value.length > VALUE_BYTES_MAX) {
      throw new LogError('too-large', `a vault value of ${value.length} bytes; at most ${VALUE_BYTES_MAX}`);
    }
    return this.#store.write(async () => {
      const stored = options.onlyIfAbsent ? await this.#store.db.get(key) : undefined;
      if (stored) return { change: null, result: decodeSideEntry(key, stored) };
      return { change: { events: [], sideChanges: [{ space: 'vault', key, value }] }, result: value };
    });
  }

  async replace(name: string, from: Uint8Array, to: Uint8Array): Promise<boolean> {
    const key = toVaultKey(name);
    return this.#store.write(async () => {
      const stored = await this.#store.db.get(key);
      const current = stored ? decodeSideEntry(key, stored) : null;
      if (!current || Buffer.compare(current, from) !== 0) {
        return { change: null, result: current !== null && Buffer.compare(current, to) === 0 };
      }
      return { change: { events: [], sideChanges: [{ space: 'vault', key, value: to }] }, result: true };
    });
  }

  async names(prefix: string): Promise<string[]> {
    const found: string[] = [];
    for await (const chunk of this.#store.db.scan(sideRange('vault'), CHUNK_ENTRIES)) {
      for (const [key] of chunk) found.push(parseVaultKey(key));
    }
    return found.filter((name) => name.startsWith(prefix));
  }

  /**
   * Once resolved, the deletion is durable and the value is gone from LevelDB's files. Deleting a data key is how
   * personal data is erased.
   */
  async delete(name: string): Promise<void> {
    const key = toVaultKey(name);
    await this.#store.write(async () => {
      const stored = await this.#store.db.get(key);
      const change = stored
        ? { events: [], sideChanges: [{ space: 'vault' as const, key, value: null }] }
        : null;
      return { change, result: undefined };
    });
    await this.#store.exclusive(async () => {
      if (!(await this.#store.db.get(key))) await this.#store.db.purgeKey(key, sideRange('vault'));
    });
  }
}

function toVaultKey(name: string): Buffer {
  if (name === '' || !name.isWellFormed())
    throw new TypeError('a vault name must be non-empty, well-formed text');
  if (Buffer.byteLength(name) > NAME_BYTES_MAX) throw new LogError('too-large', 'a vault name is too long');
  return vaultKey(name);
}
