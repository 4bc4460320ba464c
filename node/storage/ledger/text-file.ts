/**
 * Stores the read models' large values in a file. 100,000 external certificates take 150 MB, of which a message needs
 * one or two, and the page cache holds those that are read often.
 *
 * `protect` writes the file, and records its valid length and hash in each snapshot. After a restart it appends from
 * there, and `web` reads the same bytes. Other processes append to an unlinked temporary file. Losing the persistent
 * file costs only time.
 *
 * Reads are synchronous and take microseconds. Data that cannot be written, as on a full disk, stays in memory.
 */

import { createHash, type Hash } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readSync, rmSync, unlinkSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { TextStore } from '#projections/text-store.ts';

const PIECE_BYTES = 64 * 1024; // The write buffer, which is always in memory.
const TEXT_BYTES_MAX = 2 ** 21; // Twice the largest stored key. A value's handle is its offset times this, plus its length.
const READ_BYTES = 1024 * 1024;

interface Piece {
  readonly start: number;
  readonly octets: Buffer;
}

interface SavedTexts {
  readonly bytes: number;
  readonly sha256: string;
}

const NOTHING: SavedTexts = { bytes: 0, sha256: createHash('sha256').digest('hex') };

/** `keeps` is true for the one process that writes the persistent file. */
export function textFile(path: string, { keeps }: { keeps: boolean }): TextStore {
  const create = (): number => {
    mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
    const own = keeps ? path : `${path}-${process.pid}`;
    rmSync(own, { force: true }); // Existing readers keep using the previous file.
    const file = openSync(own, 'wx+', FILE_MODE);
    if (!keeps) unlinkSync(own);
    return file;
  };
  return textsIn({ create, openExisting: () => openSync(path, keeps ? 'r+' : 'r'), keeps });
}

interface Files {
  /** Creates an empty file and returns its descriptor. */
  create(): number;
  /** Opens the persistent file. Throws if it is missing. */
  openExisting(): number;
  readonly keeps: boolean;
}

export function textsIn({ create, openExisting, keeps }: Files): TextStore {
  /** Bytes before `from` are in `before`, and all others in `file`, at the same offset. */
  let [before, file, from]: [number | null, number | null, number] = [null, null, 0];
  let hash = createHash('sha256');
  let unwritten: Piece[] = [];
  let last: Piece = { start: 0, octets: Buffer.alloc(PIECE_BYTES) };
  let used = 0;

  function keep(piece: Piece): void {
    if (keeps) hash.update(piece.octets);
    write(piece);
  }

  function write({ start, octets: bytes }: Piece): void {
    try {
      file ??= create();
      for (let at = 0; at < bytes.length; ) at += writeSync(file, bytes, at, bytes.length - at, start + at);
    } catch {
      unwritten.push({ start, octets: Buffer.from(bytes) });
    }
  }

  function keepLast(): void {
    keep({ start: last.start, octets: last.octets.subarray(0, used) });
    last = { start: last.start + used, octets: last.octets };
    used = 0;
  }

  return {
    put(text) {
      const bytes = Buffer.from(text, 'base64url');
      if (bytes.length >= TEXT_BYTES_MAX)
        throw new RangeError(`a read model text of ${bytes.length} bytes is too large`);
      if (used + bytes.length > PIECE_BYTES) keepLast();
      const start = last.start + used;
      if (bytes.length > PIECE_BYTES) {
        keep({ start, octets: bytes });
        last = { start: start + bytes.length, octets: last.octets };
      } else {
        last.octets.set(bytes, used);
        used += bytes.length;
      }
      return start * TEXT_BYTES_MAX + bytes.length;
    },
    get(place) {
      const length = place % TEXT_BYTES_MAX;
      const start = (place - length) / TEXT_BYTES_MAX;
      const buffered =
        start >= last.start
          ? last
          : unwritten.find((piece) => start >= piece.start && start < piece.start + piece.octets.length);
      if (buffered)
        return buffered.octets.toString('base64url', start - buffered.start, start - buffered.start + length);
      const bytes = Buffer.allocUnsafe(length);
      if (readSync((start < from ? before : file) ?? -1, bytes, 0, length, start) !== length)
        throw new Error('a read model text is truncated');
      return bytes.toString('base64url');
    },
    save(): SavedTexts {
      if (!keeps) throw new Error('a temporary text store cannot be saved');
      if (used > 0) keepLast();
      const pending = unwritten; // There may be disk space again.
      unwritten = [];
      for (const piece of pending) write(piece);
      if (unwritten.length > 0) throw new Error('could not write read model texts');
      return { bytes: last.start, sha256: hash.copy().digest('hex') };
    },
    restore(saved) {
      const { bytes, sha256 } = (saved as SavedTexts | null) ?? NOTHING;
      for (const item of new Set([before, file])) if (item !== null) closeSync(item);
      [before, file, from] = [null, null, bytes];
      [unwritten, used, last] = [[], 0, { start: bytes, octets: last.octets }];
      hash = createHash('sha256');
      if (bytes > 0) {
        before = openExisting();
        hash = hashOf(before, bytes);
        if (keeps) file = before;
      }
      if (hash.copy().digest('hex') !== sha256) throw new Error('the texts of the snapshot are missing');
    },
  };
}

function hashOf(file: number, bytes: number): Hash {
  const hash = createHash('sha256');
  const data = Buffer.allocUnsafe(Math.min(bytes, READ_BYTES));
  for (let at = 0; at < bytes; ) {
    const read = readSync(file, data, 0, Math.min(data.length, bytes - at), at);
    if (read === 0) break;
    hash.update(data.subarray(0, read));
    at += read;
  }
  return hash;
}
