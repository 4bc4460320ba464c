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

const BLOCK_BYTES = 64 * 1024; // The write buffer, which is always in memory.
const TEXT_BYTES_MAX = 2 ** 21; // Twice the largest stored key. A value's handle is its offset times this, plus its length.
const READ_BYTES = 1024 * 1024;

interface Block {
  readonly start: number;
  readonly bytes: Buffer;
}

interface SavedTexts {
  readonly bytes: number;
  readonly sha256: string;
}

const EMPTY: SavedTexts = { bytes: 0, sha256: createHash('sha256').digest('hex') };

/** `isPersistent` is true for the one process that writes the persistent file. */
export function openTextFile(path: string, { isPersistent }: { isPersistent: boolean }): TextStore {
  const create = (): number => {
    mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
    const filePath = isPersistent ? path : `${path}-${process.pid}`;
    rmSync(filePath, { force: true }); // Existing readers keep using the previous file.
    const file = openSync(filePath, 'wx+', FILE_MODE);
    if (!isPersistent) unlinkSync(filePath);
    return file;
  };
  const remove = (): void => {
    if (isPersistent) rmSync(path, { force: true });
  };
  return createTextStore({
    create,
    remove,
    openExisting: () => openSync(path, isPersistent ? 'r+' : 'r'),
    isPersistent,
  });
}

interface TextFiles {
  /** Creates an empty file and returns its descriptor. */
  create(): number;
  /** Deletes the persistent file, which may hold erased certificates, if this process keeps it. */
  remove?(): void;
  /** Opens the persistent file. Throws if it is missing. */
  openExisting(): number;
  readonly isPersistent: boolean;
}

/** A replaced store keeps its files open for as long as a certificate or key refers to it. */
const closeOnCollect = new FinalizationRegistry<() => void>((close) => close());

export function createTextStore(files: TextFiles): TextStore {
  const { create, remove, openExisting, isPersistent } = files;
  /** Bytes before `snapshotEnd` are in `snapshotFile`, and all others in `file`, at the same offset. */
  let snapshotFile: number | null = null;
  let file: number | null = null;
  let snapshotEnd = 0;
  let hash = createHash('sha256');
  let unwritten: Block[] = [];
  let buffer: Block = { start: 0, bytes: Buffer.alloc(BLOCK_BYTES) };
  let bufferedBytes = 0;

  function appendBlock(block: Block): void {
    if (isPersistent) hash.update(block.bytes);
    write(block);
  }

  function write({ start, bytes }: Block): void {
    try {
      file ??= create();
      for (let offset = 0; offset < bytes.length; )
        offset += writeSync(file, bytes, offset, bytes.length - offset, start + offset);
    } catch {
      unwritten.push({ start, bytes: Buffer.from(bytes) });
    }
  }

  function flushBuffer(): void {
    appendBlock({ start: buffer.start, bytes: buffer.bytes.subarray(0, bufferedBytes) });
    buffer = { start: buffer.start + bufferedBytes, bytes: buffer.bytes };
    bufferedBytes = 0;
  }

  function close(): void {
    for (const fd of new Set([snapshotFile, file])) if (fd !== null) closeSync(fd);
    snapshotFile = null;
    file = null;
  }

  return {
    createSuccessor() {
      remove?.();
      closeOnCollect.register(this, close);
      return createTextStore(files);
    },
    put(text) {
      const bytes = Buffer.from(text, 'base64url');
      if (bytes.length >= TEXT_BYTES_MAX)
        throw new RangeError(`a read model text of ${bytes.length} bytes is too large`);
      if (bufferedBytes + bytes.length > BLOCK_BYTES) flushBuffer();
      const start = buffer.start + bufferedBytes;
      if (bytes.length > BLOCK_BYTES) {
        appendBlock({ start, bytes });
        buffer = { start: start + bytes.length, bytes: buffer.bytes };
      } else {
        buffer.bytes.set(bytes, bufferedBytes);
        bufferedBytes += bytes.length;
      }
      return start * TEXT_BYTES_MAX + bytes.length;
    },
    get(handle) {
      const length = handle % TEXT_BYTES_MAX;
      const start = (handle - length) / TEXT_BYTES_MAX;
      const buffered =
        start >= buffer.start
          ? buffer
          : unwritten.find((block) => start >= block.start && start < block.start + block.bytes.length);
      if (buffered)
        return buffered.bytes.toString('base64url', start - buffered.start, start - buffered.start + length);
      const bytes = Buffer.allocUnsafe(length);
      const source = start < snapshotEnd ? snapshotFile : file;
      if (readSync(source ?? -1, bytes, 0, length, start) !== length)
        throw new Error('a read model text is truncated');
      return bytes.toString('base64url');
    },
    save(): SavedTexts {
      if (!isPersistent) throw new Error('a temporary text store cannot be saved');
      if (bufferedBytes > 0) flushBuffer();
      const pending = unwritten; // There may be disk space again.
      unwritten = [];
      for (const block of pending) write(block);
      if (unwritten.length > 0) throw new Error('could not write read model texts');
      return { bytes: buffer.start, sha256: hash.copy().digest('hex') };
    },
    restore(saved) {
      const { bytes, sha256 } = (saved as SavedTexts | null) ?? EMPTY;
      close();
      if (bytes === 0) remove?.();
      snapshotEnd = bytes;
      unwritten = [];
      bufferedBytes = 0;
      buffer = { start: bytes, bytes: buffer.bytes };
      hash = createHash('sha256');
      if (bytes > 0) {
        snapshotFile = openExisting();
        hash = hashFile(snapshotFile, bytes);
        if (isPersistent) file = snapshotFile;
      }
      if (hash.copy().digest('hex') !== sha256) throw new Error('the texts of the snapshot are missing');
    },
  };
}

function hashFile(file: number, bytes: number): Hash {
  const hash = createHash('sha256');
  const data = Buffer.allocUnsafe(Math.min(bytes, READ_BYTES));
  for (let offset = 0; offset < bytes; ) {
    const read = readSync(file, data, 0, Math.min(data.length, bytes - offset), offset);
    if (read === 0) break;
    hash.update(data.subarray(0, read));
    offset += read;
  }
  return hash;
}
