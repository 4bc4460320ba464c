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

/** Once the process that writes the persistent file has restored a snapshot, both are the same descriptor. */
interface Descriptors {
  snapshot: number | null;
  appended: number | null;
}

function closeDescriptors(descriptors: Descriptors): void {
  for (const fd of new Set([descriptors.snapshot, descriptors.appended])) if (fd !== null) closeSync(fd);
  descriptors.snapshot = null;
  descriptors.appended = null;
}

/** A replaced store keeps its files open for as long as a certificate or key refers to it. */
const closeOnCollect = new FinalizationRegistry(closeDescriptors);

export const createTextStore = (files: TextFiles): TextStore => new FileTextStore(files);

class FileTextStore implements TextStore {
  readonly #files: TextFiles;
  readonly #descriptors: Descriptors = { snapshot: null, appended: null };
  /** Bytes before this offset are in the snapshot's file, and all others in the appended one, at the same offset. */
  #snapshotEnd = 0;
  #hash = createHash('sha256');
  #unwritten: Block[] = [];
  #buffer: Block = { start: 0, bytes: Buffer.alloc(BLOCK_BYTES) };
  #bufferedBytes = 0;

  constructor(files: TextFiles) {
    this.#files = files;
  }

  createSuccessor(): TextStore {
    this.#files.remove?.();
    closeOnCollect.register(this, this.#descriptors);
    return new FileTextStore(this.#files);
  }

  put(text: string): number {
    const bytes = Buffer.from(text, 'base64url');
    if (bytes.length >= TEXT_BYTES_MAX)
      throw new RangeError(`a read model text of ${bytes.length} bytes is too large`);
    if (this.#bufferedBytes + bytes.length > BLOCK_BYTES) this.#flushBuffer();
    const start = this.#buffer.start + this.#bufferedBytes;
    if (bytes.length > BLOCK_BYTES) {
      this.#appendBlock({ start, bytes });
      this.#buffer = { start: start + bytes.length, bytes: this.#buffer.bytes };
    } else {
      this.#buffer.bytes.set(bytes, this.#bufferedBytes);
      this.#bufferedBytes += bytes.length;
    }
    return start * TEXT_BYTES_MAX + bytes.length;
  }

  get(handle: number): string {
    const length = handle % TEXT_BYTES_MAX;
    const start = (handle - length) / TEXT_BYTES_MAX;
    const buffered =
      start >= this.#buffer.start
        ? this.#buffer
        : this.#unwritten.find((block) => start >= block.start && start < block.start + block.bytes.length);
    if (buffered)
      return buffered.bytes.toString('base64url', start - buffered.start, start - buffered.start + length);
    const bytes = Buffer.allocUnsafe(length);
    const source = start < this.#snapshotEnd ? this.#descriptors.snapshot : this.#descriptors.appended;
    if (readSync(source ?? -1, bytes, 0, length, start) !== length)
      throw new Error('a read model text is truncated');
    return bytes.toString('base64url');
  }

  save(): SavedTexts {
    if (!this.#files.isPersistent) throw new Error('a temporary text store cannot be saved');
    if (this.#bufferedBytes > 0) this.#flushBuffer();
    const pending = this.#unwritten; // There may be disk space again.
    this.#unwritten = [];
    for (const block of pending) this.#write(block);
    if (this.#unwritten.length > 0) throw new Error('could not write read model texts');
    return { bytes: this.#buffer.start, sha256: this.#hash.copy().digest('hex') };
  }

  restore(saved: unknown): void {
    const { bytes, sha256 } = (saved as SavedTexts | null) ?? EMPTY;
    closeDescriptors(this.#descriptors);
    if (bytes === 0) this.#files.remove?.();
    this.#snapshotEnd = bytes;
    this.#unwritten = [];
    this.#bufferedBytes = 0;
    this.#buffer = { start: bytes, bytes: this.#buffer.bytes };
    this.#hash = createHash('sha256');
    if (bytes > 0) {
      this.#descriptors.snapshot = this.#files.openExisting();
      this.#hash = hashFile(this.#descriptors.snapshot, bytes);
      if (this.#files.isPersistent) this.#descriptors.appended = this.#descriptors.snapshot;
    }
    if (this.#hash.copy().digest('hex') !== sha256) throw new Error('the texts of the snapshot are missing');
  }

  #appendBlock(block: Block): void {
    if (this.#files.isPersistent) this.#hash.update(block.bytes);
    this.#write(block);
  }

  #write({ start, bytes }: Block): void {
    try {
      this.#descriptors.appended ??= this.#files.create();
      for (let offset = 0; offset < bytes.length;)
        offset += writeSync(this.#descriptors.appended, bytes, offset, bytes.length - offset, start + offset);
    } catch {
      this.#unwritten.push({ start, bytes: Buffer.from(bytes) });
    }
  }

  #flushBuffer(): void {
    this.#appendBlock({
      start: this.#buffer.start,
      bytes: this.#buffer.bytes.subarray(0, this.#bufferedBytes),
    });
    this.#buffer = { start: this.#buffer.start + this.#bufferedBytes, bytes: this.#buffer.bytes };
    this.#bufferedBytes = 0;
  }
}

function hashFile(file: number, bytes: number): Hash {
  const hash = createHash('sha256');
  const data = Buffer.allocUnsafe(Math.min(bytes, READ_BYTES));
  for (let offset = 0; offset < bytes;) {
    const read = readSync(file, data, 0, Math.min(data.length, bytes - offset), offset);
    if (read === 0) break;
    hash.update(data.subarray(0, read));
    offset += read;
  }
  return hash;
}
