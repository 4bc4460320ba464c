/**
 * Reads events from the quorum: from those buffered by the watch or else by a range read, with large bodies resolved
 * from blobs. The tail verifies them. The quorum is the etcd cluster that orders the log.
 */
import type { Position } from '../event-log.ts';
import {
  type KeyValue,
  type KeyValueQuorum,
  keyAfter,
  rangeValues,
  readOnlyTxn,
} from '../key-value-quorum.ts';
import { blobChunkKey, blobChunkKeys, decodeEventValue, parseBlobRef } from './event-value.ts';
import { EVENTS, eventKey, FLOOR, HEAD, parsePosition } from './quorum-keys.ts';
import type { QuorumView } from './quorum-view.ts';

export const FETCH_EVENTS = 100; // At most 1 MiB of short forms and inline bodies, as one append wrote them.
const BUFFERED_EVENTS_MAX = 2000; // How many events the watch may buffer ahead of the tail. Any more are fetched again later.

/** The value of an event key, with the position parsed from the key. */
export interface EventEntry {
  readonly position: Position;
  readonly entry: KeyValue;
}

export class QuorumEvents {
  readonly #quorum: KeyValueQuorum;
  readonly #view: QuorumView;
  readonly #timeoutMs: number;
  readonly #buffer = new Map<Position, KeyValue>();

  constructor(quorum: KeyValueQuorum, view: QuorumView, timeoutMs: number) {
    this.#quorum = quorum;
    this.#view = view;
    this.#timeoutMs = timeoutMs;
  }

  /** Buffers an event delivered by the watch or in a response. */
  addToBuffer(position: Position, entry: KeyValue): void {
    const existing = this.#buffer.get(position);
    if (existing && existing.modRevision >= entry.modRevision) return;
    if (existing || this.#buffer.size < BUFFERED_EVENTS_MAX) this.#buffer.set(position, entry);
  }

  /** Discards buffered events up to and including a position. */
  drop(to: Position): void {
    for (const position of this.#buffer.keys()) if (position <= to) this.#buffer.delete(position);
  }

  dropAll(): void {
    this.#buffer.clear();
  }

  /** Contiguous buffered events starting at `from`; empty if that one is not buffered. */
  buffered(from: Position, to: Position): EventEntry[] {
    const events: EventEntry[] = [];
    for (let position = from; position <= to && events.length < FETCH_EVENTS; position += 1n) {
      const entry = this.#buffer.get(position);
      if (!entry) break;
      events.push({ position, entry });
    }
    return events;
  }

  /** Fetches contiguous events starting at `from`, and updates the head and floor from the same revision. */
  async fetch(from: Position): Promise<EventEntry[]> {
    const events = { key: eventKey(from), end: eventKey(from + BigInt(FETCH_EVENTS)) };
    const txn = readOnlyTxn([{ key: HEAD }, { key: FLOOR }, events]);
    const { results } = await this.#quorum.txn(txn, { timeoutMs: this.#timeoutMs });
    const [head, floor, range] = results.map(rangeValues);
    this.#view.recordContact();
    if (floor?.[0]) this.#view.observeFloor(floor[0]);
    if (head?.[0]) this.#view.observeHead(head[0]);
    return takeContiguous(range ?? [], from);
  }

  /** Reconstructs the record for a value. Returns null if its blob is missing or does not match. */
  async loadRecord({ value }: KeyValue): Promise<Buffer | null> {
    const blob = parseBlobRef(value);
    if (!blob) return decodeEventValue(value, null);
    // A body has fewer than ten chunks, so this range covers them all.
    const range = { key: blobChunkKey(blob, 0), end: keyAfter(blobChunkKey(blob, 9)) };
    const { values } = await this.#quorum.range(range, { timeoutMs: this.#timeoutMs });
    const keys = new Set(blobChunkKeys(blob));
    const body = Buffer.concat(values.filter(({ key }) => keys.has(key)).map((chunk) => chunk.value));
    return decodeEventValue(value, body);
  }
}

function takeContiguous(values: readonly KeyValue[], from: Position): EventEntry[] {
  const events: EventEntry[] = [];
  for (const entry of values) {
    const position = from + BigInt(events.length);
    if (parsePosition(entry.key, EVENTS) !== position) break;
    events.push({ position, entry });
  }
  return events;
}
