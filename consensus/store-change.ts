/**
 * Computes the LevelDB batch for one change: its events with their index entries, the earlier events that they redact,
 * the new log state, and its side entries (secrets and checkpoints, which are stored outside the hash chain).
 */
import { encodeRecord } from './event-codec.ts';
import type { SealedEvent } from './event-group.ts';
import type { Position, StoredEvent } from './event-log.ts';
import type { WriteOperation } from './level-database.ts';
import { encodePosition, eventKey, HEAD_KEY, idKey, PURGE_KEY, streamKey } from './level-keys.ts';
import { encodeState, type LogState, xorDigest } from './log-state.ts';
import { applyRedaction, contentHash, decodeRedactions, isRedaction } from './redaction.ts';
import type { RedactionProblem } from './redaction-check.ts';
import { encodeSideEntry, type SideChange, storedChecksum } from './side-entry.ts';

export interface Change {
  readonly events: readonly SealedEvent[];
  readonly sideChanges: readonly SideChange[];
}

export interface StoreWrite {
  /** One atomic batch. */
  readonly operations: WriteOperation[];
  readonly next: LogState;
  /** A redaction that was left out, because it does not give the result that it records. */
  readonly invalidRedaction: RedactionProblem | null;
}

/** Collects a batch. `written` holds the events in it, which the store cannot return yet. */
interface BatchCollector {
  readonly operations: WriteOperation[];
  readonly written: Map<Position, StoredEvent>;
}

/** Reads what is stored before the change. */
interface StoreReader {
  value(key: Buffer): Promise<Buffer | undefined>;
  event(position: Position): Promise<StoredEvent>;
}

export async function batchForChange(
  change: Change,
  state: LogState,
  reader: StoreReader,
): Promise<StoreWrite> {
  const operations: WriteOperation[] = [];
  let { position, hash, generation } = state;
  let invalidRedaction: RedactionProblem | null = null;
  const digests = { vault: state.vault, checkpoints: state.checkpoints };
  const written = new Map<Position, StoredEvent>();
  for (const { event, record } of change.events) {
    operations.push(...eventPuts(event, record));
    written.set(event.position, event);
    if (isRedaction(event))
      invalidRedaction = (await addRedaction(event, reader, { written, operations })) ?? invalidRedaction;
    ({ position, hash, generation } = event);
  }
  for (const { space, key, value } of change.sideChanges) {
    const old = await reader.value(key);
    if (old) digests[space] = xorDigest(digests[space], storedChecksum(old));
    if (value) {
      const entry = encodeSideEntry(key, value);
      digests[space] = xorDigest(digests[space], storedChecksum(entry));
      operations.push({ type: 'put', key, value: entry });
    } else operations.push({ type: 'del', key });
  }
  const next = { ...digests, position, hash, generation, writes: state.writes + 1n };
  operations.push({ type: 'put', key: HEAD_KEY, value: encodeState(next) });
  return { operations, next, invalidRedaction };
}

/** An event and its index entries. */
export function eventPuts(event: StoredEvent, record: Buffer = encodeRecord(event)): WriteOperation[] {
  const position = encodePosition(event.position);
  return [
    { type: 'put', key: eventKey(event.position), value: record },
    { type: 'put', key: streamKey(event.stream, event.version), value: position },
    { type: 'put', key: idKey(event.id), value: position },
  ];
}

/** Adds the operations of a redaction event. Events that came from another gateway may be redacted already. */
async function addRedaction(
  event: StoredEvent,
  reader: StoreReader,
  { written, operations }: BatchCollector,
): Promise<RedactionProblem | null> {
  let invalidRedaction: RedactionProblem | null = null;
  operations.push({ type: 'put', key: PURGE_KEY, value: encodePosition(event.position) });
  for (const redaction of decodeRedactions(event) ?? []) {
    const position = BigInt(redaction.position);
    const before = written.get(position) ?? (await reader.event(position));
    const redactedBy = before.redacted ?? 0n;
    if (redactedBy > event.position) continue;
    const after = redactedBy === event.position ? before : applyRedaction(before, redaction, event.position);
    if (contentHash(after) !== redaction.hash || isRedaction(before) || isRedaction(after)) {
      invalidRedaction = { position, problem: `does not match its redaction in event ${event.position}` };
    } else if (after !== before) {
      operations.push(
        { type: 'del', key: streamKey(before.stream, before.version) },
        { type: 'del', key: idKey(before.id) },
        ...eventPuts(after),
      );
      written.set(position, after);
    }
  }
  return invalidRedaction;
}
