/**
 * Detects events above the floor that were altered or deleted in the quorum after this gateway stored them. etcd has no
 * append-only permission, so the gateways watch for tampering, report it and restore the events from their own verified
 * logs. An event that is redacted locally cannot be restored, so a gateway that lacks it fetches it from a peer. The
 * quorum is etcd, and the floor is the last event trimmed from it.
 */
import { encodeRecord } from '../event-codec.ts';
import { LogError, type Position, type StoredEvent } from '../event-log.ts';
import {
  type KeyValue,
  type KeyValueQuorum,
  QuorumError,
  rangeValues,
  readOnlyTxn,
} from '../key-value-quorum.ts';
import { decodeEventValue } from './event-value.ts';
import { BlobWriter, buildGroupPuts } from './group-puts.ts';
import type { QuorumEvents } from './quorum-events.ts';
import { EVENTS, eventKey, FLOOR, parsePosition } from './quorum-keys.ts';
import type { QuorumView } from './quorum-view.ts';
import { decodeNextEvent, type ReplicaStore } from './replica-store.ts';

const VERIFIED_MAX = 4000; // Number of verified positions to remember. A watch mostly repeats recent changes.
const SUSPECTS_MAX = 1000; // Any more are found by the next sweep.
const SWEEP_KEYS = 5000; // Keys per range read, without values: about 200 KiB.

export interface TamperPorts {
  readonly quorum: KeyValueQuorum;
  readonly store: ReplicaStore;
  readonly view: QuorumView;
  readonly events: QuorumEvents;
  readonly timeoutMs: number;
}

export class TamperMonitor {
  readonly #ports: TamperPorts;
  readonly #verifiedRevisions = new Map<Position, bigint>();
  readonly #suspects = new Map<Position, KeyValue | null>();
  #running: Promise<void> | null = null;
  #closed = false;
  #warning = '';

  constructor(ports: TamperPorts) {
    this.#ports = ports;
  }

  /** The latest finding, for operators. It persists until the process ends, and is empty if there was none. */
  get warning(): string {
    return this.#warning;
  }

  /** Records that the value at this revision matches the local event. */
  markVerified(position: Position, revision: bigint): void {
    this.#verifiedRevisions.delete(position);
    this.#verifiedRevisions.set(position, revision);
    if (this.#verifiedRevisions.size > VERIFIED_MAX)
      this.#verifiedRevisions.delete(this.#verifiedRevisions.keys().next().value!);
  }

  /** Flags a reported change to an event that is already stored locally. `value` is the reported value, or null to read it. */
  markSuspect(position: Position, value: KeyValue | null): void {
    if (value && this.#verifiedRevisions.get(position) === value.modRevision) return;
    if (this.#suspects.size < SUSPECTS_MAX) this.#suspects.set(position, value);
    void this.check();
  }

  /** Looks for events missing between the floor and the local head. */
  sweep(): void {
    void this.#ignoringExpectedErrors(() => this.#findMissing());
  }

  /** Checks all flagged positions. */
  check(): Promise<void> {
    this.#running ??= this.#ignoringExpectedErrors(() => this.#checkAll()).finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  /** Resolves once the local log is no longer being read. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#running;
  }

  async #ignoringExpectedErrors(run: () => Promise<void>): Promise<void> {
    try {
      await run();
    } catch (error) {
      // The next poll retries if the quorum does not respond or the local log is damaged. The store reports its own damage.
      if (!(error instanceof QuorumError) && !(error instanceof LogError)) throw error;
    }
  }

  async #findMissing(): Promise<void> {
    const { quorum, view, store, timeoutMs } = this.#ports;
    const last = store.head.position;
    const end = eventKey(last + 1n);
    let next = (view.floor?.position ?? store.head.position) + 1n;
    for (let more = true; more && next <= store.head.position;) {
      const request = { key: eventKey(next), end, limit: SWEEP_KEYS, keysOnly: true };
      const response = await quorum.range(request, { timeoutMs });
      for (const { key } of response.values) {
        const position = parsePosition(key, EVENTS);
        if (position === null) continue;
        for (; next < position; next += 1n) this.markSuspect(next, null);
        next = position + 1n;
      }
      more = response.more;
    }
    for (; next <= last; next += 1n) this.markSuspect(next, null);
  }

  async #checkAll(): Promise<void> {
    for (const [position, value] of this.#suspects) {
      if (this.#closed) return;
      const local = await this.#ports.store.eventAt(position);
      const isIntact = value && (await this.#matchesLocal(value, local));
      if (!isIntact) await this.#confirm(position, local);
      // A change that was reported in the meantime is left for the next check.
      if (this.#suspects.get(position) === value) this.#suspects.delete(position);
    }
  }

  async #matchesLocal(entry: KeyValue, local: StoredEvent): Promise<boolean> {
    if (entry.value.length === 0) return false;
    const record = decodeEventValue(entry.value, null) ?? (await this.#ports.events.loadRecord(entry));
    if (!record || !isOriginalOf(local, record)) return false;
    const verifiedRevision = this.#verifiedRevisions.get(local.position);
    // A gateway rewrites an event only to restore it.
    if (verifiedRevision !== undefined && verifiedRevision !== entry.modRevision) {
      this.#warn(local.position, 'deleted or altered', ', and another gateway has put it back');
    }
    this.markVerified(local.position, entry.modRevision);
    return true;
  }

  /** Watch notifications are unreliable, so read the quorum directly before reporting and repairing. */
  async #confirm(position: Position, local: StoredEvent): Promise<void> {
    const { quorum, view, timeoutMs } = this.#ports;
    const txn = readOnlyTxn([{ key: FLOOR }, { key: eventKey(position) }]);
    const { results } = await quorum.txn(txn, { timeoutMs });
    const [floor, entry] = results.map((result) => rangeValues(result)[0]);
    if (floor) view.observeFloor(floor);
    if (!view.floor || position <= view.floor.position) return;
    if (entry && (await this.#matchesLocal(entry, local))) return;
    this.#warn(position, entry ? 'altered' : 'deleted');
    if (local.redacted === undefined) await this.#restore(local, entry?.modRevision ?? 0n);
  }

  #warn(position: Position, change: string, suffix = ''): void {
    this.#warning = `event ${position} was ${change} in the quorum by someone other than the gateways${suffix}`;
  }

  async #restore(local: StoredEvent, revision: bigint): Promise<void> {
    const { quorum, timeoutMs } = this.#ports;
    const { events, blobs } = buildGroupPuts([{ event: local, record: encodeRecord(local) }]);
    await new BlobWriter(quorum).put(blobs, { timeoutMs });
    const compare = [{ key: eventKey(local.position), modRevision: revision }];
    const { succeeded, revision: restoredRevision } = await quorum.txn(
      { compare, success: events },
      { timeoutMs },
    );
    if (succeeded) this.markVerified(local.position, restoredRevision);
  }
}

function isOriginalOf(local: StoredEvent, record: Buffer): boolean {
  const entry = decodeNextEvent(record, local.position, local.prev)?.event;
  if (!entry) return false;
  return (
    Buffer.compare(entry.hash, local.hash) === 0 && Buffer.compare(entry.signature, local.signature) === 0
  );
}
