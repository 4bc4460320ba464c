/**
 * Copies the whole store at one position as binary chunks while writes continue, and builds a store from such chunks.
 *
 * Only live entries are copied, never LevelDB's files, which may still contain replaced vault values.
 *
 *   chunk = (u32 key length | u32 value length | key | value)*
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { LogError, type Position } from './event-log.ts';
import { HeadFile } from './head-file.ts';
import { LevelDatabase, type WriteOperation } from './level-database.ts';
import { eventKey, HEAD_KEY, INDEX_RANGES, META_KEY, readPosition, sideRange } from './level-keys.ts';
import type { LevelStore } from './level-store.ts';
import { decodeState, encodeState } from './log-state.ts';

const CHUNK_ENTRIES = 2000; // LevelDB also ends a read after a megabyte.
const LENGTHS_BYTES = 8;

type Entries = readonly (readonly [Buffer, Buffer])[];

export interface LogChunk {
  /** The same in all chunks of one copy. */
  readonly position: Position;
  readonly bytes: Uint8Array;
}

/** Throws `log-damaged` if the log is known to be damaged, and `version-conflict` if a redaction intervenes. */
export async function* copyLog(store: LevelStore): AsyncGenerator<LogChunk> {
  // Read the mutable data in full between two writes. A LevelDB snapshot held open for a slow reader would keep values
  // erased in the meantime in the files, even after its release.
  const { state, lastRedaction, meta, sideChunks } = await store.exclusive(async () => {
    if (store.damage) throw new LogError('log-damaged', store.damage.reason, store.damage.position);
    const meta = (await store.db.get(META_KEY)) ?? Buffer.alloc(0);
    const sideChunks: Buffer[] = [];
    for (const space of ['vault', 'checkpoints'] as const)
      for await (const entries of store.db.scan(sideRange(space), CHUNK_ENTRIES))
        sideChunks.push(encodeChunk(entries));
    return { state: store.state, lastRedaction: store.lastRedaction, meta, sideChunks };
  });
  const { position } = state;
  const toChunk = (entries: Entries): LogChunk => ({ position, bytes: encodeChunk(entries) });
  for (let bytes = sideChunks.shift(); bytes; bytes = sideChunks.shift()) yield { position, bytes };
  for await (const entries of store.db.scan({ gte: eventKey(1n), lte: eventKey(position) }, CHUNK_ENTRIES))
    yield toChunk(entries);
  for (const range of INDEX_RANGES) {
    for await (const entries of store.db.scan(range, CHUNK_ENTRIES))
      yield toChunk(entries.filter(([, value]) => (readPosition(value) ?? 0n) <= position));
  }
  if ((await store.exclusive(async () => store.lastRedaction)) !== lastRedaction)
    throw new LogError('version-conflict', 'an erasure changed the event log while it was being copied');
  yield toChunk([
    [META_KEY, meta],
    [HEAD_KEY, encodeState(state)],
  ]);
}

function encodeChunk(entries: Entries): Buffer {
  return Buffer.concat(
    entries.flatMap(([key, value]) => {
      const lengths = Buffer.alloc(LENGTHS_BYTES);
      lengths.writeUInt32BE(key.length, 0);
      lengths.writeUInt32BE(value.length, 4);
      return [lengths, key, value];
    }),
  );
}

function decodeChunk(chunk: Buffer): WriteOperation[] {
  const operations: WriteOperation[] = [];
  for (let offset = 0; offset < chunk.length;) {
    const keyOffset = offset + LENGTHS_BYTES;
    if (keyOffset > chunk.length) throw new LogError('log-damaged', 'a chunk of the log is truncated');
    const valueOffset = keyOffset + chunk.readUInt32BE(offset);
    offset = valueOffset + chunk.readUInt32BE(offset + 4);
    if (offset > chunk.length) throw new LogError('log-damaged', 'a chunk of the log is truncated');
    operations.push({
      type: 'put',
      key: chunk.subarray(keyOffset, valueOffset),
      value: chunk.subarray(valueOffset, offset),
    });
  }
  return operations;
}

export interface LogRestorer {
  add(chunk: Buffer): Promise<void>;
  /** Call after the last chunk. It does not verify the log; the scrub does that. */
  finish(): Promise<void>;
  close(): Promise<void>;
}

/** `folder` is as for `LevelStore`, and must not contain a log yet. */
export async function restoreLogFromCopy(folder: string): Promise<LogRestorer> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const db = await LevelDatabase.open(join(folder, 'log'));
  return {
    add: (chunk) => db.write(decodeChunk(chunk)),
    async finish() {
      const state = decodeState((await db.get(HEAD_KEY)) ?? Buffer.alloc(0));
      if (!state) throw new LogError('log-damaged', 'the copy of the log has no head');
      await (await HeadFile.open(join(folder, 'head'), state)).close();
    },
    close: () => db.close(),
  };
}
