/**
 * This process's index of the log: the events about CAs, and the position of each certificate.
 *
 * The mail pipeline's read models would keep every external certificate in memory for perhaps one query a day. Here a
 * certificate is read from the log on demand.
 */

import { hash } from 'node:crypto';
import { deserialize, serialize } from 'node:v8';
import type { Head } from '#consensus/event-log.ts';
import { isRedaction } from '#consensus/redaction.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import type { CertificateDetails } from '#domain/pki/certificates/certificate.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { RecordedEvent } from '#projections/recorded-event.ts';
import { KnownCas } from './known-cas.ts';

// The index follows the log, starting from the snapshot of an earlier run.

const SNAPSHOT = 'validate-1'; // Increment when the snapshot format changes.
const SAVE_EVERY_EVENTS = 5000n; // Replaying this many takes less than a second.

export interface FollowedLog {
  readonly index: LogIndex;
  /** Rejects if the subscription fails. */
  readonly done: Promise<void>;
  stop(): void;
}

/** Resolves once the index has caught up with the log. `onChange` is called for later changes to CAs. */
export async function followLog(
  ledger: Pick<LedgerPort, 'subscribe' | 'snapshots' | 'head'>,
  onChange: () => void,
): Promise<FollowedLog> {
  const index = new LogIndex();
  const start = await ledger.head();
  /** After a redaction the index may still hold an event's erased `reason` text. It stays usable, but must not be saved. */
  let isStale = false;
  const saved = await ledger.snapshots.load(SNAPSHOT).catch(() => null); // Fall back to a full replay.
  if (saved) index.restore(deserialize(saved.data) as SavedLogIndex);
  let savedPosition = index.position;
  const save = (head: Head): void => {
    savedPosition = head.position;
    const { position, hash, generation } = head;
    const data = serialize(index.save());
    ledger.snapshots.save(SNAPSHOT, { position, hash, generation }, data).catch(() => {}); // The next start just replays more.
  };
  const initialSync = Promise.withResolvers<void>();
  const subscription = ledger.subscribe(index.position + 1n, ({ events, caughtUp }) => {
    let isChanged = false;
    for (const event of events) if (index.apply(event)) isChanged = true;
    if (isChanged) onChange();
    isStale ||= events.some((event) => isRedaction(event) && event.position > start.position);
    const head = events.at(-1);
    if (caughtUp && !isStale && head && head.position - savedPosition >= SAVE_EVERY_EVENTS) save(head);
    if (caughtUp) initialSync.resolve();
  });
  await Promise.race([initialSync.promise, subscription.done]);
  return { index, done: subscription.done, stop: () => subscription.stop() };
}

export interface SavedLogIndex {
  readonly position: bigint;
  readonly events: readonly RecordedEvent[];
  readonly certificates: SavedSerialIndex;
}

export class LogIndex {
  readonly knownCas = new KnownCas();
  readonly certificates = new SerialIndex();
  position = 0n;
  /** Kept as raw events, so that every later version can read the snapshot. */
  #events: RecordedEvent[] = [];

  /** Returns true if the event changed the known CAs. */
  apply(event: RecordedEvent): boolean {
    this.position = event.position;
    if (event.kind === 'CertificateImported' || event.kind === 'CertificateIssued') {
      const { serial } = parseCanonicalJson(event.payload) as CertificateDetails;
      this.certificates.add(serial, event.position);
    }
    if (!this.knownCas.apply(event)) return false;
    const { position, stream, version, kind, schema, atMs, actor, reason } = event;
    // Each CRL supersedes the previous one.
    const isRetained = (earlier: RecordedEvent): boolean =>
      earlier.kind !== 'CrlIssued' || earlier.stream !== stream;
    if (kind === 'CrlIssued') this.#events = this.#events.filter(isRetained);
    // Copy the payload, which is a view that would keep the whole batch in memory.
    const payload = Uint8Array.from(event.payload);
    this.#events.push({ position, stream, version, kind, schema, atMs, actor, reason, payload });
    return true;
  }

  save(): SavedLogIndex {
    return { position: this.position, events: this.#events, certificates: this.certificates.save() };
  }

  restore({ position, events, certificates }: SavedLogIndex): void {
    for (const event of events) this.knownCas.apply(event);
    this.#events = [...events];
    this.certificates.restore(certificates);
    this.position = position;
  }
}

// Maps certificate serial numbers to log positions in 12 bytes each, so 100,000 certificates need two megabytes.
//
// An open-addressing hash table. Different CAs may use the same serial and hashes may collide, so callers must read the
// events and compare.

const SLOTS_MIN = 1024; // A power of two.

export interface SavedSerialIndex {
  readonly positions: Float64Array;
  /** The first 32 bits of the SHA-256 of each serial. */
  readonly marks: Uint32Array;
  readonly count: number;
}

class SerialIndex {
  /** 0 marks a free slot. Log positions start at 1 and stay below 2^53. */
  #positions: Float64Array = new Float64Array(SLOTS_MIN);
  #hashes: Uint32Array = new Uint32Array(SLOTS_MIN);
  #count = 0;

  add(serial: string, position: bigint): void {
    if (this.#count * 4 >= this.#positions.length * 3) this.#grow(); // Three quarters full.
    const digest = hash('sha256', serial, 'buffer');
    this.#put(digest.readUInt32LE(0), Number(position));
    this.#count += 1;
  }

  /** The positions of all certificates that may have this serial. */
  *find(serial: string): Iterable<bigint> {
    const serialHash = hash('sha256', serial, 'buffer').readUInt32LE(0);
    const mask = this.#positions.length - 1;
    for (let slot = serialHash & mask; this.#positions[slot] !== 0; slot = (slot + 1) & mask) {
      if (this.#hashes[slot] === serialHash) yield BigInt(this.#positions[slot]!);
    }
  }

  save(): SavedSerialIndex {
    return { positions: this.#positions, marks: this.#hashes, count: this.#count };
  }

  restore({ positions, marks: hashes, count }: SavedSerialIndex): void {
    this.#positions = positions;
    this.#hashes = hashes;
    this.#count = count;
  }

  #put(serialHash: number, position: number): void {
    const mask = this.#positions.length - 1;
    let slot = serialHash & mask;
    while (this.#positions[slot] !== 0) slot = (slot + 1) & mask;
    this.#positions[slot] = position;
    this.#hashes[slot] = serialHash;
  }

  #grow(): void {
    const positions = this.#positions;
    const hashes = this.#hashes;
    this.#positions = new Float64Array(positions.length * 2);
    this.#hashes = new Uint32Array(hashes.length * 2);
    for (const [slot, position] of positions.entries())
      if (position !== 0) this.#put(hashes[slot]!, position);
  }
}
