/**
 * Computes the LevelDB batch for one change: its events with their index entries, the new log state, and its side entries
 * (secrets and checkpoints, which are stored outside the hash chain).
 */
import type { SealedEvent } from './event-group.ts';
import type { WriteOperation } from './level-database.ts';
import { eventKey, HEAD_KEY, idKey, positionValue, streamKey } from './level-keys.ts';
import { encodeState, type LogState, xorDigest } from './log-state.ts';
import { type SideChange, sideEntry, storedChecksum } from './side-entry.ts';

export interface Change {
  readonly events: readonly SealedEvent[];
  readonly side: readonly SideChange[];
}

export interface StoreWrite {
  /** One atomic batch. */
  readonly operations: WriteOperation[];
  readonly next: LogState;
}

/** `stored` reads the current value of a side entry. */
export async function batchForChange(
  change: Change,
  state: LogState,
  stored: (key: Buffer) => Promise<Buffer | undefined>,
): Promise<StoreWrite> {
  const operations: WriteOperation[] = [];
  let { position, hash, generation } = state;
  const digests = { vault: state.vault, checkpoints: state.checkpoints };
  for (const { event, record } of change.events) {
    const at = positionValue(event.position);
    operations.push(
      { type: 'put', key: eventKey(event.position), value: record },
      { type: 'put', key: streamKey(event.stream, event.version), value: at },
      { type: 'put', key: idKey(event.id), value: at },
    );
    ({ position, hash, generation } = event);
  }
  for (const { space, key, value } of change.side) {
    const old = await stored(key);
    if (old) digests[space] = xorDigest(digests[space], storedChecksum(old));
    if (value) {
      const entry = sideEntry(key, value);
      digests[space] = xorDigest(digests[space], storedChecksum(entry));
      operations.push({ type: 'put', key, value: entry });
    } else operations.push({ type: 'del', key });
  }
  const next = { ...digests, position, hash, generation, writes: state.writes + 1n };
  operations.push({ type: 'put', key: HEAD_KEY, value: encodeState(next) });
  return { operations, next };
}
