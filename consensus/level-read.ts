/**
 * Verified reads of the local log by range, stream or event id. Every event is checked against its hash before it is
 * returned. A mismatch throws `log-damaged` and is recorded in the store.
 */
import { damagedEventError, decodeVerifiedEvent, NO_HASH } from './event-codec.ts';
import type { LogLookups } from './event-group.ts';
import type { Position, StoredEvent } from './event-log.ts';
import { eventKey, idKey, parseStreamKeyVersion, readPosition, streamRange } from './level-keys.ts';
import type { LevelStore } from './level-store.ts';
import { toDamage } from './open-check.ts';

const CHUNK_EVENTS = 250; // About 1 ms of verification before yielding to the event loop.
const STREAM_EVENTS = 500;

type Entry = readonly [key: Buffer, value: Buffer];

/**
 * Yields events [from, to] in chunks of at most CHUNK_EVENTS, each verified and linked to its predecessor. Stops at the
 * current head.
 */
export async function* readVerifiedChunks(
  store: LevelStore,
  from: Position,
  to: Position,
): AsyncGenerator<StoredEvent[]> {
  const head = store.state.position;
  const last = to < head ? to : head;
  let next = from < 1n ? 1n : from;
  if (next > last) return;
  const fetchChunk = (position: Position): Promise<Buffer[]> =>
    store.db.values({ gte: eventKey(position), lte: eventKey(last) }, CHUNK_EVENTS);
  try {
    let previous = next === 1n ? null : await store.eventAt(next - 1n);
    let prefetched = fetchChunk(next);
    while (next <= last) {
      const records = await prefetched;
      if (records.length === 0) throw damagedEventError(next, 'is missing');
      const nextChunkStart = next + BigInt(records.length);
      // Prefetch the next chunk while this one is verified and consumed.
      if (nextChunkStart <= last) {
        prefetched = fetchChunk(nextChunkStart);
        prefetched.catch(() => {}); // The error surfaces when awaited. A reader that stops early ignores it.
      }
      const events: StoredEvent[] = [];
      for (const record of records) {
        previous = decodeVerifiedEvent(record, next, previous?.hash ?? NO_HASH, previous);
        events.push(previous);
        next += 1n;
      }
      yield events;
    }
  } catch (error) {
    throw recordDamage(store, error, next);
  }
}

/** The store lookups needed to validate an append. */
export function createLookups(store: LevelStore): LogLookups {
  return {
    findPositions: (ids) => findPositions(store, ids),
    streamVersion: (stream) => streamVersion(store, stream),
  };
}

/** The number of events in a stream; 0 if it does not exist. */
async function streamVersion(store: LevelStore, stream: string): Promise<number> {
  const last = await store.db.lastEntry(streamRange(stream));
  if (!last) return 0;
  const version = parseStreamKeyVersion(last[0]);
  return (await readIndexedEvent(store, last, stream, version)) ? version : streamVersion(store, stream);
}

export async function* streamEvents(store: LevelStore, stream: string): AsyncGenerator<StoredEvent> {
  const head = store.state.position;
  for (let version = 1; ;) {
    const entries = await store.db.entries(streamRange(stream, version), STREAM_EVENTS);
    if (entries.length === 0 || (await isBeingRenamed(store, entries[0]!, version))) return;
    const events: (StoredEvent | null)[] = [];
    for (const [i, entry] of entries.entries())
      events.push(await readIndexedEvent(store, entry, stream, version + i));
    if (!events.every((event) => event !== null)) continue;
    for (const event of events) {
      if (event.position > head) return; // Written, but not yet known to be durable.
      yield event;
      version += 1;
    }
  }
}

/**
 * A gateway that is catching up may hold the start of a stream under one name and its end under another, until it has
 * stored all redaction events. The end alone reads as an empty stream.
 */
async function isBeingRenamed(store: LevelStore, [key, value]: Entry, version: number): Promise<boolean> {
  const position = readPosition(value);
  if (parseStreamKeyVersion(key) === version || position === null) return false;
  const { redacted = 0n } = await store.eventAt(position);
  return redacted > store.state.position || position < store.lastRedaction;
}

/** Where each event id was recorded, or null. */
async function findPositions(store: LevelStore, ids: readonly string[]): Promise<(Position | null)[]> {
  const values = await store.db.getMany(ids.map(idKey));
  return Promise.all(
    values.map(async (value, i) => {
      if (!value) return null;
      const position = readPosition(value);
      const event = position === null ? null : await store.eventAt(position);
      if (!event || event.id !== ids[i])
        throw recordDamage(store, damagedEventError(position ?? 0n, 'does not match its id index entry'));
      return event.position;
    }),
  );
}

/** Returns null if a redaction has moved the event to another stream since its index entry was read. */
async function readIndexedEvent(
  store: LevelStore,
  [key, value]: Entry,
  stream: string,
  version: number,
): Promise<StoredEvent | null> {
  const position = readPosition(value);
  const event = position === null ? null : await store.eventAt(position);
  if (event?.stream === stream && event.version === version) return event;
  if (event?.redacted !== undefined && !(await store.db.get(key))?.equals(value)) return null;
  throw recordDamage(store, damagedEventError(position ?? 0n, `is not version ${version} of its stream`));
}

/** Records the damage that a read found. If LevelDB gives no position, the position being read is used. */
function recordDamage(store: LevelStore, error: unknown, readingPosition: Position | null = null): unknown {
  const damage = toDamage(error);
  store.reportDamage({ ...damage, position: damage.position ?? readingPosition });
  return error;
}
