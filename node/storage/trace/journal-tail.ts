/**
 * Tails one trace journal: yields the complete lines since a checkpoint, across rotations.
 *
 * A checkpoint identifies its file by inode, since `<name>.jsonl` is renamed to `<name>.1.jsonl` and so on
 * (journal.ts). If that file is gone, all remaining files are read; the index tolerates duplicate lines.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';

const READ_BYTES = 1024 * 1024;
/** Each journal has about one line per message, so chunks with equal line counts cover the same messages. */
const CHUNK_LINES = 256;
const OLD_FILES_MAX = 64; // More than any journal keeps. Bounds the search for the oldest file.

export interface TailCheckpoint {
  readonly inode: number;
  /** The offset after the last complete line consumed. */
  readonly offset: number;
}

export interface TailChunk {
  readonly lines: readonly string[];
  readonly checkpoint: TailCheckpoint;
}

interface OpenFile {
  readonly fd: number;
  readonly inode: number;
}

/** An expired line (expire-journals.ts). */
export const isBlank = (line: string): boolean => line.trimStart() === '';

function openIfExists(path: string): OpenFile | null {
  try {
    const fd = openSync(path, 'r');
    return { fd, inode: fstatSync(fd).ino };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

/** Opens all of a journal's files, newest first, so that later renames have no effect. */
function openAll(folder: string, name: string): OpenFile[] {
  const files: OpenFile[] = [];
  for (let age = 0; age <= OLD_FILES_MAX; age++) {
    const file = openIfExists(join(folder, age === 0 ? `${name}.jsonl` : `${name}.${age}.jsonl`));
    if (file) files.push(file);
    else if (age > 0) break;
  }
  // A file renamed during the loop may have been opened twice.
  return files.filter((file, index) => {
    const isFirst = files.findIndex((other) => other.inode === file.inode) === index;
    if (!isFirst) closeSync(file.fd);
    return isFirst;
  });
}

/** Whether the checkpoint's file no longer exists, so that lines may have been lost. */
export function isRotatedAway(folder: string, name: string, checkpoint?: TailCheckpoint): boolean {
  if (!checkpoint) return false;
  const files = openAll(folder, name);
  for (const { fd } of files) closeSync(fd);
  return files.every(({ inode }) => inode !== checkpoint.inode);
}

/** Yields the new lines in chunks, oldest first. File system errors are thrown. */
export function* readNewLines(
  folder: string,
  name: string,
  checkpoint: TailCheckpoint | null,
): Generator<TailChunk> {
  const files = openAll(folder, name);
  try {
    const checkpointIndex = files.findIndex((file) => file.inode === checkpoint?.inode);
    const toRead = files.slice(0, checkpointIndex === -1 ? files.length : checkpointIndex + 1).reverse();
    for (const file of toRead) {
      yield* readLines(file, file.inode === checkpoint?.inode ? checkpoint.offset : 0);
    }
  } finally {
    for (const file of files) closeSync(file.fd);
  }
}

/** Reads several journals in lockstep. Each iteration yields the next chunk of every journal that has one. */
export function* readNewLinesInLockstep<Name extends string>(
  folder: string,
  journals: readonly Name[],
  from: Readonly<Partial<Record<Name, TailCheckpoint>>>,
): Generator<(TailChunk & { readonly journal: Name })[]> {
  const tails = journals.map((journal) => ({
    journal,
    chunks: readNewLines(folder, journal, from[journal] ?? null),
  }));
  try {
    for (;;) {
      const round = tails.flatMap(({ journal, chunks }) => {
        const { done, value } = chunks.next();
        return done ? [] : [{ ...value, journal }];
      });
      if (round.length === 0) return;
      yield round;
    }
  } finally {
    for (const { chunks } of tails) chunks.return(undefined); // Closes its files.
  }
}

/** Shared by all readers, and never used across a yield. One for each poll would cause frequent full collections. */
const readBuffer = Buffer.allocUnsafeSlow(READ_BYTES);

function* readLines({ fd, inode }: OpenFile, start: number): Generator<TailChunk> {
  let rest: Buffer = Buffer.alloc(0);
  let restOffset = start;
  for (;;) {
    const bytesRead = readSync(fd, readBuffer, 0, READ_BYTES, restOffset + rest.length);
    if (bytesRead === 0) return;
    const bytes = Buffer.concat([rest, readBuffer.subarray(0, bytesRead)]);
    let end = 0;
    for (let next = endOfLines(bytes, end); next > end; next = endOfLines(bytes, end)) {
      const lines = bytes.toString('utf8', end, next - 1).split('\n');
      end = next;
      yield {
        lines: lines.filter((line) => !isBlank(line)),
        checkpoint: { inode, offset: restOffset + end },
      };
    }
    rest = bytes.subarray(end);
    restOffset += end;
  }
}

/** The offset after the last complete line of one chunk. */
function endOfLines(bytes: Buffer, start: number): number {
  let end = start;
  for (let lines = 0; lines < CHUNK_LINES; lines++) {
    const lf = bytes.indexOf(0x0a, end);
    if (lf === -1) break;
    end = lf + 1;
  }
  return end;
}
