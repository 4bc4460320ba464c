/**
 * A streaming tar writer and reader for regular files (POSIX.1-2001 ustar, with a pax record for long names).
 *
 * The reader accepts only what the writer produces: no links, devices or directories.
 */

import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { BackupError, damagedBackupError } from './backup-error.ts';

const BLOCK_BYTES = 512;
const NAME_BYTES_MAX = 100;
const SIZE_BYTES_MAX = 8 ** 11 - 1; // Eleven octal digits.
const RECORD_BYTES_MAX = 8192; // Twice the longest path.
const TYPE_FILE = '0';
const TYPE_PAX = 'x';
/** Byte offsets of the fields in a ustar header. */
const OFFSET = { mode: 100, uid: 108, gid: 116, size: 124, mtime: 136, checksum: 148, type: 156, magic: 257 };

export interface TarEntry {
  readonly name: string;
  readonly sizeBytes: number;
  readonly modifiedAtMs: number;
}

export const tarPadding = (sizeBytes: number): Buffer =>
  Buffer.alloc((BLOCK_BYTES - (sizeBytes % BLOCK_BYTES)) % BLOCK_BYTES);

export const TAR_END = Buffer.alloc(2 * BLOCK_BYTES);

/** The header that precedes an entry's content. `tarPadding` follows the content. */
export function tarHeader(entry: TarEntry): Buffer {
  if (entry.sizeBytes > SIZE_BYTES_MAX) throw new BackupError(`${entry.name} is larger than 8 GB.`);
  if (Buffer.byteLength(entry.name) <= NAME_BYTES_MAX) return createHeaderBlock(entry, TYPE_FILE);
  const recordBytes = Buffer.byteLength(` path=${entry.name}\n`);
  const length = recordBytes + String(recordBytes + String(recordBytes).length).length; // The length includes its own digits.
  return Buffer.concat([
    createHeaderBlock({ ...entry, name: 'pax', sizeBytes: length }, TYPE_PAX),
    Buffer.from(`${length} path=${entry.name}\n`),
    tarPadding(length),
    createHeaderBlock(entry, TYPE_FILE),
  ]);
}

function createHeaderBlock({ name, sizeBytes, modifiedAtMs }: TarEntry, type: string): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES);
  const writeOctal = (value: number, offset: number, digits: number): void =>
    void block.write(value.toString(8).padStart(digits, '0'), offset);
  block.write(name, 0, NAME_BYTES_MAX);
  writeOctal(0o600, OFFSET.mode, 7);
  writeOctal(0, OFFSET.uid, 7);
  writeOctal(0, OFFSET.gid, 7);
  writeOctal(sizeBytes, OFFSET.size, 11);
  writeOctal(Math.max(0, Math.floor(modifiedAtMs / 1000)), OFFSET.mtime, 11);
  block.write(type, OFFSET.type);
  block.write('ustar\x0000', OFFSET.magic);
  block.fill(' ', OFFSET.checksum, OFFSET.type);
  const sum = block.reduce((total, byte) => total + byte, 0);
  block.write(`${sum.toString(8).padStart(6, '0')}\0`, OFFSET.checksum);
  return block;
}

export class TarReader {
  readonly #source: AsyncIterator<Buffer>;
  readonly #hash = createHash('sha256');
  #buffered: Buffer = Buffer.alloc(0);

  constructor(source: AsyncIterable<Buffer>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** The hex SHA-256 of everything read so far. */
  digest(): string {
    return this.#hash.copy().digest('hex');
  }

  /** Returns null at the end of the archive, after draining the source. The previous entry's content must have been read. */
  async next(): Promise<TarEntry | null> {
    const block = await this.readAll(BLOCK_BYTES);
    if (block.every((byte) => byte === 0)) {
      while (!(await this.#source.next()).done);
      return null;
    }
    const readField = (offset: number, bytes: number): string =>
      block.toString('utf8', offset, offset + bytes).split('\0')[0]!;
    const sizeBytes = Number.parseInt(readField(OFFSET.size, 12), 8);
    const modifiedAtMs = Number.parseInt(readField(OFFSET.mtime, 12), 8) * 1000;
    if (!(sizeBytes >= 0 && modifiedAtMs >= 0)) throw damagedBackupError('an entry cannot be read');
    if (readField(OFFSET.type, 1) === TYPE_FILE)
      return { name: readField(0, NAME_BYTES_MAX), sizeBytes, modifiedAtMs };
    if (readField(OFFSET.type, 1) !== TYPE_PAX || sizeBytes > RECORD_BYTES_MAX)
      throw damagedBackupError('an entry is not a file');
    const [, name] = /^\d+ path=(.*)\n$/s.exec((await this.readAll(sizeBytes)).toString('utf8')) ?? [];
    const entry = name === undefined ? null : await this.next();
    if (name === undefined || !entry) throw damagedBackupError('a long name cannot be read');
    return { ...entry, name };
  }

  async *content(sizeBytes: number): AsyncGenerator<Buffer> {
    yield* this.#take(sizeBytes);
    await buffer(this.#take(tarPadding(sizeBytes).length));
  }

  async readAll(sizeBytes: number): Promise<Buffer> {
    return buffer(this.content(sizeBytes));
  }

  async *#take(bytes: number): AsyncGenerator<Buffer> {
    for (let remaining = bytes; remaining > 0;) {
      if (this.#buffered.length === 0) {
        const next = await this.#source.next();
        if (next.done) throw damagedBackupError('it ends too early');
        this.#buffered = next.value;
      }
      const chunk = this.#buffered.subarray(0, remaining);
      this.#buffered = this.#buffered.subarray(chunk.length);
      remaining -= chunk.length;
      this.#hash.update(chunk);
      yield chunk;
    }
  }
}
