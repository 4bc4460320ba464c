/**
 * Lists a LevelDB's live table files by applying all edits in the manifest that `CURRENT` names (see LevelDB's `impl`
 * and `log_format` documents). Other table files are leftovers of an interrupted compaction and are ignored.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { maskedCrc32c } from './crc32c.ts';
import { readVarint } from './snappy.ts';

const BLOCK_BYTES = 32 * 1024;
const HEADER_BYTES = 7;
const RECORD = { full: 1, first: 2, last: 4 };
const TAG = { comparator: 1, compactPointer: 5, deletedFile: 6, newFile: 7 };
const NUMBER_TAGS: readonly number[] = [2, 3, 4, 9]; // Log number, next file, last sequence, previous log.

/** Names of the live table files; null if there is no database yet. Throws RangeError if the manifest is damaged. */
export async function listLiveTables(folder: string): Promise<string[] | null> {
  const current = await readIfExists(join(folder, 'CURRENT'));
  if (!current) return null;
  const name = current.toString('latin1');
  if (!/^MANIFEST-\d{6,}\n$/.test(name)) throw new RangeError('CURRENT names no manifest');
  const manifest = await readIfExists(join(folder, name.trim()));
  if (!manifest) throw new RangeError(`${name.trim()} is missing`);
  const live = new Set<number>();
  for (const edit of readRecords(manifest)) {
    for (const { change, fileNumber } of readFileChanges(edit)) {
      if (change === 'added') live.add(fileNumber);
      else live.delete(fileNumber);
    }
  }
  return [...live].map((fileNumber) => `${String(fileNumber).padStart(6, '0')}.ldb`);
}

async function readIfExists(path: string): Promise<Buffer | null> {
  try {
    return await readFile(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

function readRecords(file: Buffer): Buffer[] {
  const records: Buffer[] = [];
  let parts: Buffer[] = [];
  for (let offset = 0; offset + HEADER_BYTES <= file.length;) {
    const remaining = BLOCK_BYTES - (offset % BLOCK_BYTES);
    if (remaining < HEADER_BYTES) {
      offset += remaining;
      continue;
    }
    const type = file[offset + 6]!;
    const end = offset + HEADER_BYTES + file.readUInt16LE(offset + 4);
    if (end > file.length) break; // The record is still being written, or its write was interrupted.
    if (maskedCrc32c(file, offset + 6, end) !== file.readUInt32LE(offset))
      throw new RangeError('manifest: checksum mismatch');
    parts.push(file.subarray(offset + HEADER_BYTES, end));
    if (type === RECORD.full || type === RECORD.last) {
      records.push(Buffer.concat(parts));
      parts = [];
    }
    offset = end;
  }
  return records;
}

function* readFileChanges(edit: Buffer): Generator<{ change: 'added' | 'deleted'; fileNumber: number }> {
  let offset = 0;
  const readNumber = (): number => {
    const [value, end] = readVarint(edit, offset);
    offset = end;
    return value;
  };
  const skipText = (): void => {
    const length = readNumber(); // Read the length first, because that advances `offset`.
    offset += length;
  };
  while (offset < edit.length) {
    const tag = readNumber();
    if (tag === TAG.comparator) skipText();
    else if (NUMBER_TAGS.includes(tag)) readNumber();
    else if (tag === TAG.compactPointer) {
      readNumber(); // Level.
      skipText(); // Key.
    } else if (tag === TAG.deletedFile) {
      readNumber(); // Level.
      yield { change: 'deleted', fileNumber: readNumber() };
    } else if (tag === TAG.newFile) {
      readNumber(); // Level.
      yield { change: 'added', fileNumber: readNumber() };
      readNumber(); // File size.
      skipText(); // Smallest key.
      skipText(); // Largest key.
    } else throw new RangeError(`manifest: unknown tag ${tag}`);
  }
}
