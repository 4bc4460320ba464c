/**
 * The vault of a cluster. Every entry is stored, signed, in the quorum and in each gateway's local vault, which serves
 * reads. Erasure is permanent: an erasure record names the entry by its checksum and prevents it from being restored,
 * whether by a gateway that was offline or by a delayed request.
 */
import { LogError } from '../event-log.ts';
import {
  type Compare,
  type KeyValue,
  type KeyValueQuorum,
  type Operation,
  QuorumError,
  rangeValues,
} from '../key-value-quorum.ts';
import type { VaultStore } from '../local-log.ts';
import {
  decodeSignedEntry,
  encodeSignedEntry,
  entryChecksum,
  entryKey,
  erasureKey,
  LOCAL_ERASURE_PREFIX,
  type VaultContext,
} from './vault-entry.ts';

const ATTEMPTS_MAX = 5; // An attempt fails only if another gateway changes the same entry or a response is lost.

export interface VaultPorts extends VaultContext {
  readonly quorum: KeyValueQuorum;
  readonly local: VaultStore;
  readonly timeoutMs: number;
  /**
   * Brings the key ring up to the quorum's head; false if that is not possible yet. Until then, an unknown signature
   * may be that of a gateway whose admission has not arrived here.
   */
  readonly catchUp: () => Promise<boolean>;
}

export class ReplicatedVault implements VaultStore {
  readonly #ports: VaultPorts;

  constructor(ports: VaultPorts) {
    this.#ports = ports;
  }

  async get(name: string): Promise<Uint8Array | null> {
    checkName(name);
    const localValue = await this.#getLocal(name);
    if (localValue) return localValue;
    const entry = await this.#withLogErrors(() => this.#find(name));
    return entry ? this.#decodeValue(entry) : null;
  }

  async put(name: string, value: Uint8Array, options: { onlyIfAbsent?: boolean } = {}): Promise<Uint8Array> {
    checkName(name);
    const stored = await this.#withLogErrors(() =>
      this.#withRetries(() => this.#putOnce(name, value, options.onlyIfAbsent ?? false)),
    );
    await this.#ports.local.put(name, stored);
    return stored;
  }

  async replace(name: string, from: Uint8Array, to: Uint8Array): Promise<boolean> {
    checkName(name);
    const outcome = await this.#withLogErrors(() =>
      this.#withRetries(() => this.#replaceOnce(name, from, to)),
    );
    if (outcome !== 'replaced') return false;
    const checksum = entryChecksum(name, from);
    await this.#ports.local.put(LOCAL_ERASURE_PREFIX + checksum, this.#createErasure(checksum));
    await this.#ports.local.put(name, to);
    return true;
  }

  async names(prefix: string): Promise<string[]> {
    return (await this.#ports.local.names(prefix)).filter((name) => !name.startsWith(LOCAL_ERASURE_PREFIX));
  }

  async delete(name: string): Promise<void> {
    checkName(name);
    const erasures = await this.#withLogErrors(() => this.#withRetries(() => this.#eraseOnce(name)));
    // Store the erasures first, so that a generation starting at this moment has them too.
    for (const { checksum, value } of erasures)
      await this.#ports.local.put(LOCAL_ERASURE_PREFIX + checksum, value);
    await this.#ports.local.delete(name);
  }

  /** Returns the stored value, or null to retry. */
  async #putOnce(name: string, value: Uint8Array, onlyIfAbsent: boolean): Promise<Uint8Array | null> {
    const key = entryKey(name);
    const notErased = { key: erasureKey(entryChecksum(name, value)), createRevision: 0n };
    const found = await this.#find(name);
    const current = found && this.#decodeValue(found);
    if (current && (onlyIfAbsent || Buffer.compare(current, value) === 0)) return current;
    const compare = [{ key, modRevision: found?.modRevision ?? 0n }, notErased];
    const entry: Operation = { type: 'put', key, value: encodeSignedEntry(key, value, this.#ports) };
    const failure: Operation[] = [{ type: 'range', key: notErased.key }];
    const { succeeded, results } = await this.#txn(compare, [entry], failure);
    if (succeeded) return value;
    const [erasureRecord] = rangeValues(results[0]);
    if (erasureRecord)
      throw new LogError('version-conflict', 'this vault entry was erased and cannot be restored');
    return null;
  }

  /** Records an erasure for the old value, so that a gateway that was offline cannot restore it. */
  async #replaceOnce(
    name: string,
    from: Uint8Array,
    to: Uint8Array,
  ): Promise<'replaced' | 'mismatch' | null> {
    const key = entryKey(name);
    const found = await this.#find(name);
    const current = found && this.#decodeValue(found);
    if (!found || !current) return 'mismatch';
    if (Buffer.compare(current, to) === 0) return 'replaced';
    if (Buffer.compare(current, from) !== 0) return 'mismatch';
    const oldChecksum = entryChecksum(name, from);
    const notErased = { key: erasureKey(entryChecksum(name, to)), createRevision: 0n };
    const success: Operation[] = [
      { type: 'put', key, value: encodeSignedEntry(key, to, this.#ports) },
      { type: 'put', key: erasureKey(oldChecksum), value: this.#createErasure(oldChecksum) },
    ];
    const compare = [{ key, modRevision: found.modRevision }, notErased];
    return (await this.#txn(compare, success, [])).succeeded ? 'replaced' : null;
  }

  /** Returns the stored erasures, or null to retry. */
  async #eraseOnce(name: string): Promise<{ checksum: string; value: Uint8Array }[] | null> {
    const key = entryKey(name);
    const found = await this.#find(name);
    const localValue = await this.#getLocal(name);
    const values = [found && this.#decodeValue(found), localValue].filter((value) => value !== null);
    const checksums = new Set(values.map((value) => entryChecksum(name, value)));
    const erasures = [...checksums].map((checksum) => ({ checksum, value: this.#createErasure(checksum) }));
    if (!found && erasures.length === 0) return [];
    const puts = erasures.map(
      ({ checksum, value }): Operation => ({ type: 'put', key: erasureKey(checksum), value }),
    );
    const compare = [{ key, modRevision: found?.modRevision ?? 0n }];
    const { succeeded } = await this.#txn(compare, [{ type: 'delete', key }, ...puts], []);
    return succeeded ? erasures : null;
  }

  #createErasure(checksum: string): Uint8Array {
    return encodeSignedEntry(erasureKey(checksum), new Uint8Array(), this.#ports);
  }

  async #find(name: string): Promise<KeyValue | null> {
    const { values } = await this.#ports.quorum.range({ key: entryKey(name) }, this.#ports);
    const [entry] = values;
    if (entry && !this.#decodeValue(entry) && !(await this.#ports.catchUp()))
      throw new QuorumError('unavailable', 'an entry cannot be verified until this gateway has caught up');
    return entry ?? null;
  }

  /** A value not signed by a gateway of this cluster is treated as absent. */
  #decodeValue({ key, value }: KeyValue): Uint8Array | null {
    return decodeSignedEntry(key, value, this.#ports);
  }

  /** Also returns null if the local vault is damaged, so that the caller falls back to the quorum. */
  async #getLocal(name: string): Promise<Uint8Array | null> {
    try {
      return await this.#ports.local.get(name);
    } catch (error) {
      if (error instanceof LogError && error.code === 'log-damaged') return null;
      throw error;
    }
  }

  #txn(compare: Compare[], success: Operation[], failure: Operation[]): ReturnType<KeyValueQuorum['txn']> {
    return this.#ports.quorum.txn({ compare, success, failure }, this.#ports);
  }

  /** All operations here are idempotent, so an unknown outcome is simply retried. */
  async #withRetries<T>(tryOnce: () => Promise<T | null>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        const result = await tryOnce();
        if (result !== null) return result;
        if (attempt === ATTEMPTS_MAX) throw new QuorumError('unclear', 'the entry keeps changing');
      } catch (error) {
        const mayBeApplied = error instanceof QuorumError && ['unclear', 'no-space'].includes(error.code);
        if (!mayBeApplied || attempt === ATTEMPTS_MAX) throw error;
      }
    }
  }

  async #withLogErrors<T>(run: () => Promise<T>): Promise<T> {
    try {
      return await run();
    } catch (error) {
      if (!(error instanceof QuorumError)) throw error;
      const message = `the vault: ${error.message}`;
      if (error.code === 'unclear') throw new LogError('unresolved', message);
      throw new LogError(error.code === 'no-space' ? 'quota-full' : 'no-quorum', message);
    }
  }
}

function checkName(name: string): void {
  if (name.startsWith(LOCAL_ERASURE_PREFIX)) throw new TypeError('the vault name is reserved for erasures');
}
