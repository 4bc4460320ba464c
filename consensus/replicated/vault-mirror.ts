/**
 * Keeps the local vault in sync with the vault in the quorum. It applies changes from the watch, and runs a full
 * comparison at startup, after each gap and once an hour. The vault stores wrapped keys next to the event log; unlike
 * events, its entries can be erased.
 *
 * A local entry is erased only if a signed erasure names it. An entry that is merely missing from the quorum is
 * restored there. An unknown signature counts as tampering only once the local log has caught up, because the log
 * determines who may sign.
 */

import { Lock } from '#domain/kernel/lock.ts';
import type { LogClock } from '../checkpoints.ts';
import { LogError } from '../event-log.ts';
import {
  type KeyValue,
  keyAfter,
  prefixEnd,
  QuorumError,
  type Watch,
  type WatchChange,
} from '../key-value-quorum.ts';
import { parseVaultKey, sideRange } from '../level-keys.ts';
import type { LevelStore } from '../level-store.ts';
import { storedChecksum } from '../side-entry.ts';
import type { VaultPorts } from './replicated-vault.ts';
import {
  decodeSignedEntry,
  encodeSignedEntry,
  entryChecksum,
  erasureKey,
  LOCAL_ERASURE_PREFIX,
  localName,
  quorumKey,
  VAULT,
} from './vault-entry.ts';

const COMPARE_INTERVAL_MS = 60 * 60 * 1000; // A change that the watch missed is repaired within the hour.
const RETRY_MS = 2000;
const PAGE_KEYS = 500; // A wrapped key is a few hundred bytes.
const RANGE = { key: VAULT, end: prefixEnd(VAULT) };
const TAMPER_WARNING = 'an entry of the vault in the quorum is not signed by a gateway of this cluster';

export interface MirrorPorts extends VaultPorts {
  readonly store: LevelStore;
  readonly clock: LogClock;
}

export class VaultMirror {
  readonly #ports: MirrorPorts;
  #watch: Watch | null = null;
  readonly #lock = new Lock();
  #cancelTimer: (() => void) | null = null;
  #closed = false;
  #tamperWarning = '';
  /** Checksums from newly received erasures whose entries have not been searched for yet. */
  readonly #newErasures = new Set<string>();
  /** By key: entries that were skipped because the key ring did not confirm their signature. */
  readonly #unverified = new Map<string, KeyValue>();

  constructor(ports: MirrorPorts) {
    this.#ports = ports;
  }

  /** Describes tampering with the vault in the quorum. It persists until the process ends, and is empty if none was seen. */
  get tamperWarning(): string {
    return this.#tamperWarning;
  }

  /** Runs a full comparison, then follows changes until `close`. Resolves after the first comparison, even if it failed. */
  async start(): Promise<void> {
    await this.#serially(() => this.#compareAndFollow());
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelTimer?.();
    this.#watch?.stop();
    await this.#lock.idle();
  }

  async #compareAndFollow(): Promise<void> {
    if (this.#closed) return;
    this.#cancelTimer?.();
    let nextMs = COMPARE_INTERVAL_MS;
    try {
      const { revision } = await this.#ports.quorum.range({ key: VAULT }, this.#ports);
      if (!this.#watch && !this.#closed) this.#follow(revision + 1n);
      await this.#compare();
      if (this.#unverified.size > 0) nextMs = RETRY_MS;
    } catch (error) {
      if (!(error instanceof QuorumError) && !(error instanceof LogError)) throw error;
      nextMs = RETRY_MS;
    }
    if (!this.#closed) this.#schedule(nextMs);
  }

  #schedule(delayMs: number): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.#ports.clock.schedule(
      delayMs,
      () => void this.#serially(() => this.#compareAndFollow()),
    );
  }

  #follow(from: bigint): void {
    const watch = this.#ports.quorum.watch({ ...RANGE, from }, (changes) => {
      void this.#serially(() => this.#onChanges(changes));
    });
    this.#watch = watch;
    const onEnded = (): void => {
      if (this.#watch === watch) this.#watch = null;
      if (!this.#closed) this.#schedule(RETRY_MS);
    };
    watch.done.then(onEnded, onEnded);
  }

  async #onChanges(changes: readonly WatchChange[]): Promise<void> {
    try {
      // Apply erasures first, because they determine how the other changes are handled.
      const isErasure = ({ value }: WatchChange): boolean =>
        localName(value.key)?.startsWith(LOCAL_ERASURE_PREFIX) ?? false;
      for (const { type, value } of changes.filter(isErasure))
        if (type === 'put') await this.#applyEntry(value);
      for (const { value } of changes.filter((change) => !isErasure(change))) await this.#syncKey(value.key);
      await this.#recheckUnverified();
      await this.#eraseRemaining();
      if (this.#unverified.size > 0 && !this.#closed) this.#schedule(RETRY_MS);
    } catch (error) {
      if (!(error instanceof QuorumError) && !(error instanceof LogError)) throw error;
      if (!this.#closed) this.#schedule(RETRY_MS);
    }
  }

  /** Syncs one key from its current value in the quorum, since a watch notification may be stale. */
  async #syncKey(key: string): Promise<void> {
    const { values } = await this.#ports.quorum.range({ key }, this.#ports);
    const [entry] = values;
    if (entry) await this.#applyEntry(entry);
    else await this.#onMissing(key);
  }

  async #compare(): Promise<void> {
    const seen = new Set<string>();
    let next: string = RANGE.key;
    for (let more = true; more;) {
      const page = await this.#ports.quorum.range(
        { key: next, end: RANGE.end, limit: PAGE_KEYS },
        this.#ports,
      );
      for (const entry of page.values) {
        seen.add(entry.key);
        await this.#applyEntry(entry);
      }
      more = page.more && page.values.length > 0;
      next = keyAfter(page.values.at(-1)?.key ?? next);
    }
    await this.#recheckUnverified();
    const missing = await this.#localNames((name) => !seen.has(quorumKey(name)));
    for (const name of missing) await this.#syncKey(quorumKey(name));
    await this.#eraseRemaining();
  }

  /** Copies a quorum entry to the local vault if a gateway signed it and it has not been erased. */
  async #applyEntry(entry: KeyValue): Promise<void> {
    const { local } = this.#ports;
    const name = localName(entry.key);
    if (name === null) return;
    const value = decodeSignedEntry(entry.key, entry.value, this.#ports);
    if (!value) {
      this.#unverified.set(entry.key, entry);
      return;
    }
    const localValue = await local.get(name);
    if (name.startsWith(LOCAL_ERASURE_PREFIX)) {
      if (localValue) return;
      await local.put(name, entry.value);
      this.#newErasures.add(name.slice(LOCAL_ERASURE_PREFIX.length));
    } else if (await local.get(LOCAL_ERASURE_PREFIX + entryChecksum(name, value)))
      await this.#removeErased(entry, name);
    else if (!localValue || Buffer.compare(localValue, value) !== 0) {
      await local.put(name, value);
      if (localValue) this.#newErasures.delete(entryChecksum(name, localValue));
    }
  }

  /** Applies or reports each skipped entry. While the local log is behind, they are left for the next call. */
  async #recheckUnverified(): Promise<void> {
    if (this.#unverified.size === 0 || !(await this.#ports.catchUp())) return;
    for (const { key, value } of [...this.#unverified.values()]) {
      this.#unverified.delete(key);
      if (decodeSignedEntry(key, value, this.#ports)) await this.#syncKey(key);
      else this.#tamperWarning = TAMPER_WARNING;
    }
  }

  /** Removes an erased entry that has reappeared, from both the quorum and the local vault. */
  async #removeErased({ key, modRevision }: KeyValue, name: string): Promise<void> {
    const { local, quorum } = this.#ports;
    await quorum.txn({ compare: [{ key, modRevision }], success: [{ type: 'delete', key }] }, this.#ports);
    const localValue = await local.get(name);
    if (localValue && (await local.get(LOCAL_ERASURE_PREFIX + entryChecksum(name, localValue))))
      await local.delete(name);
  }

  /** Erases local entries that a new erasure names but no change touched. They were restored before the erasure arrived here. */
  async #eraseRemaining(): Promise<void> {
    if (this.#newErasures.size === 0) return;
    const { local, quorum } = this.#ports;
    const erased = new Set(this.#newErasures);
    for (const name of await this.#localNames((_, checksum) => erased.has(checksum))) {
      const { values } = await quorum.range({ key: quorumKey(name) }, this.#ports);
      if (values[0]) await this.#applyEntry(values[0]);
      const localValue = await local.get(name);
      if (localValue && erased.has(entryChecksum(name, localValue))) await local.delete(name);
    }
    for (const checksum of erased) this.#newErasures.delete(checksum);
  }

  async #localNames(matches: (name: string, checksum: string) => boolean): Promise<string[]> {
    const names: string[] = [];
    for await (const chunk of this.#ports.store.db.scan(sideRange('vault'), PAGE_KEYS)) {
      for (const [key, stored] of chunk) {
        const name = parseVaultKey(key);
        if (matches(name, storedChecksum(stored).toString('hex'))) names.push(name);
      }
    }
    return names;
  }

  /** Handles a key missing from the quorum: deletes it locally if it was erased, and otherwise restores it. */
  async #onMissing(key: string): Promise<void> {
    const { local, quorum } = this.#ports;
    const name = localName(key);
    const localValue = name === null ? null : await local.get(name);
    if (name === null || !localValue) return;
    const isErasure = name.startsWith(LOCAL_ERASURE_PREFIX);
    const erasure = erasureKey(entryChecksum(name, localValue));
    if (!isErasure && (await this.#isErased(erasure))) {
      await local.delete(name);
      this.#newErasures.delete(entryChecksum(name, localValue));
      return;
    }
    const value = isErasure ? localValue : encodeSignedEntry(key, localValue, this.#ports);
    const compare = [key, erasure].map((absent) => ({ key: absent, createRevision: 0n }));
    await quorum.txn({ compare, success: [{ type: 'put', key, value }] }, this.#ports);
  }

  async #isErased(erasure: string): Promise<boolean> {
    const { values } = await this.#ports.quorum.range({ key: erasure }, this.#ports);
    if (values[0]) await this.#applyEntry(values[0]);
    return (await this.#ports.local.get(localName(erasure)!)) !== null;
  }

  /** Expected errors are handled in `run`. Any other is a bug, which `async` turns into an unhandled rejection. */
  async #serially(run: () => Promise<void>): Promise<void> {
    await this.#lock.run(run);
  }
}
