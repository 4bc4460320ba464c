/**
 * Replicates the quorum's log into the local one. An event is stored only if it has the next position, links to its
 * predecessor's hash, and is signed by a gateway that the key ring authorises at that position. The quorum is the etcd
 * cluster that orders the log.
 *
 *   watch ─▶ buffer, head ──────┐
 *   poll, every pollMs ─▶ head ─┴▶ behind? ─▶ buffer ─▶ else range read ─▶ else the other gateways' logs
 *                                             └── verified ──▶ local log   nothing valid: report, retry at next poll
 *
 * The watch only reduces latency. Whatever it repeats, loses or invents, the head decides how far to read and the hash
 * chain decides what is stored.
 */
import type { LogClock } from '../checkpoints.ts';
import type { SealedEvent } from '../event-group.ts';
import { type Head, LogError, type Position, type StoredEvent } from '../event-log.ts';
import { type KeyValueQuorum, QuorumError, type Watch, type WatchChange } from '../key-value-quorum.ts';
import type { PeerLog } from '../peer-log.ts';
import type { Applier } from './applier.ts';
import { importSegments, type SegmentPorts, verifiedPrefix } from './import-segments.ts';
import type { EventEntry, QuorumEvents } from './quorum-events.ts';
import { EVENTS, FLOOR, HEAD, parsePosition, TAIL_RANGE } from './quorum-keys.ts';
import type { QuorumView } from './quorum-view.ts';
import type { ReplicaStore } from './replica-store.ts';
import type { TamperMonitor } from './tamper-monitor.ts';

/** The ports that a replica's tail and sequencer share. */
export interface ReplicaPorts extends Pick<SegmentPorts, 'changesKeys'> {
  readonly quorum: KeyValueQuorum;
  readonly store: ReplicaStore;
  readonly view: QuorumView;
  readonly events: QuorumEvents;
  readonly applier: Applier;
  readonly tamperMonitor: TamperMonitor;
  readonly clock: LogClock;
}

export interface TailPorts extends ReplicaPorts, Pick<SegmentPorts, 'verify' | 'decodeNext'> {
  readonly peers: PeerLog;
  readonly pollMs: number;
}

export class QuorumTail {
  readonly #ports: TailPorts;
  #watch: Watch | null = null;
  #running: Promise<void> | null = null;
  #rerunRequested = false;
  #blocked: { position: Position; reason: string } | null = null;
  #cancelPoll: (() => void) | null = null;
  #closed = false;

  constructor(ports: TailPorts) {
    this.#ports = ports;
  }

  /** Why the next event cannot be stored, or null. */
  get blocked(): { readonly position: Position; readonly reason: string } | null {
    return this.#blocked;
  }

  /** True if the local log ends at the newest known head. */
  get isAtHead(): boolean {
    const { view, store } = this.#ports;
    return this.#blocked === null && view.head !== null && view.head.position === store.head.position;
  }

  /** Follows the quorum until `close`. Resolves after the first poll, whatever its outcome. */
  async start(): Promise<void> {
    await this.#poll();
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelPoll?.();
    this.#watch?.stop();
    await this.#running;
    await this.#ports.tamperMonitor.close();
  }

  /** Resolves when the local log has reached the head or cannot advance for now. */
  advance(): Promise<void> {
    this.#rerunRequested = true;
    this.#running ??= this.#run().finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  async #poll(): Promise<void> {
    const { view, tamperMonitor, clock, pollMs } = this.#ports;
    const revision = await view.refresh();
    if (this.#closed) return;
    if (revision !== null && !this.#watch) this.#startWatch(revision + 1n);
    await this.advance();
    await tamperMonitor.check();
    if (!this.#closed) this.#cancelPoll = clock.schedule(pollMs, () => void this.#poll());
  }

  #startWatch(from: bigint): void {
    const { quorum, tamperMonitor } = this.#ports;
    const watch = quorum.watch({ ...TAIL_RANGE, from }, (changes) => this.#onChanges(changes));
    this.#watch = watch;
    const onEnded = (): void => {
      if (this.#watch === watch) this.#watch = null; // The next poll starts a new watch.
    };
    watch.done.then(onEnded, onEnded);
    tamperMonitor.sweep();
  }

  #onChanges(changes: readonly WatchChange[]): void {
    if (this.#closed) return;
    const { view, store, events, tamperMonitor } = this.#ports;
    for (const { type, value } of changes) {
      if (value.key === HEAD) {
        if (type === 'put') view.observeHead(value);
        else void view.refresh();
      } else if (value.key === FLOOR) {
        if (type === 'put') view.observeFloor(value);
      } else {
        const position = parsePosition(value.key, EVENTS);
        if (position === null) continue;
        if (position <= store.head.position) tamperMonitor.markSuspect(position, value);
        else if (type === 'put') events.addToBuffer(position, value);
      }
    }
    void this.advance();
  }

  async #run(): Promise<void> {
    while (this.#rerunRequested && !this.#closed) {
      this.#rerunRequested = false;
      try {
        let hasAdvanced = true;
        while (hasAdvanced && !this.#closed) hasAdvanced = await this.#step();
      } catch (error) {
        // If the quorum does not respond or the store rejects writes, the next poll retries.
        if (!(error instanceof QuorumError) && !(error instanceof LogError)) throw error;
      }
    }
  }

  /** Advances by one chunk. Returns false if there is nothing to do or no progress is possible. */
  async #step(): Promise<boolean> {
    const { view, store, events, applier } = this.#ports;
    await applier.idle(); // Our own append may be storing these events right now.
    const local = store.head;
    const head = view.head;
    if (!head) return false;
    if (local.position >= head.position) {
      this.#blockIfDiverged(local, head);
      return false;
    }
    events.drop(local.position);
    const next = local.position + 1n;
    if (await this.#storeValid(local, events.buffered(next, head.position))) return true;
    events.dropAll();
    if (await this.#storeValid(local, await events.fetch(next))) return true;
    return this.#importFromPeers(local, head);
  }

  /** Stores the valid prefix of the events. Returns false if nothing was stored. */
  async #storeValid(local: Head, entries: readonly EventEntry[]): Promise<boolean> {
    const accepted = await this.#validPrefix(local, entries);
    if (accepted.length === 0) return false;
    await this.#store(accepted);
    for (const { position, entry } of entries.slice(0, accepted.length)) {
      this.#ports.tamperMonitor.markVerified(position, entry.modRevision);
    }
    return this.#ports.store.head.position > local.position;
  }

  #blockIfDiverged(local: Head, head: Head): void {
    if (local.position > head.position) {
      this.#block(local.position, `the quorum ends at ${head.position}, this gateway has ${local.position}`);
    } else if (Buffer.compare(local.hash, head.hash) !== 0) {
      this.#block(local.position, `event ${local.position} differs from the one in the quorum`);
    } else this.#blocked = null;
  }

  async #validPrefix(local: Head, entries: readonly EventEntry[]): Promise<SealedEvent[]> {
    const chained: SealedEvent[] = [];
    let prev = local.hash;
    for (const { position, entry } of entries) {
      const record = await this.#ports.events.loadRecord(entry);
      const sealed = record && this.#ports.decodeNext(record, position, prev);
      if (!sealed) break;
      chained.push(sealed);
      prev = sealed.event.hash;
      if (this.#ports.changesKeys(sealed.event)) break;
    }
    return verifiedPrefix(chained, this.#ports.verify);
  }

  async #store(accepted: readonly SealedEvent[]): Promise<void> {
    await this.#ports.applier.apply(accepted);
    this.#blocked = null;
  }

  /** Fetches from other gateways the events that are missing or invalid in the quorum. */
  async #importFromPeers(local: Head, head: Head): Promise<boolean> {
    const { peers, view, store, applier, decodeNext, changesKeys, verify } = this.#ports;
    const next = local.position + 1n;
    const shouldContinue = ({ position }: StoredEvent): boolean => !this.#closed && position < head.position;
    try {
      await importSegments(
        { store, applier, decodeNext, changesKeys, verify, shouldContinue, committed: head.position },
        peers.segments(next),
      );
    } catch (error) {
      if (error instanceof LogError && error.code !== 'log-damaged') throw error;
    }
    if (store.head.position > local.position) {
      this.#blocked = null;
      this.#ports.tamperMonitor.markSuspect(next, null); // Unless it is below the floor, the quorum should have had it.
      return true;
    }
    const isTrimmed = view.floor !== null && next <= view.floor.position;
    this.#block(
      next,
      isTrimmed
        ? `event ${next} is no longer in the quorum, and no gateway could be asked for it`
        : `event ${next} in the quorum is missing, altered or not signed by a gateway of this cluster`,
    );
    return false;
  }

  #block(position: Position, reason: string): void {
    this.#blocked = { position, reason };
  }
}
