/**
 * A streaming tar writer and reader for regular files (POSIX.1-2001 ustar, with a pax record for long names).
 *
 * The reader accepts only what the writer produces: no links, devices or directories.
 */

import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { BackupError, damagedBackup } from './backup-error.ts';

const BLOCK_BYTES = 512;
const NAME_BYTES_MAX = 100;
const SIZE_BYTES_MAX = 8 ** 11 - 1; // Eleven octal digits.
const RECORD_BYTES_MAX = 8192; // Twice the longest path.
const FILE = '0';
const PAX = 'x';

export interface TarEntry {
  readonly name: string;
  readonly sizeBytes: number;
  readonly changedAtMs: number;
}

export const paddingOf = (sizeBytes: number): Buffer =>
  Buffer.alloc((BLOCK_BYTES - (sizeBytes % BLOCK_BYTES)) % BLOCK_BYTES);

export const TAR_END = Buffer.alloc(2 * BLOCK_BYTES);

/** The header that precedes an entry's content. `paddingOf` follows the content. */
export function tarHeader(entry: TarEntry): Buffer {
  if (entry.sizeBytes > SIZE_BYTES_MAX) throw new BackupError(`${entry.name} is larger than 8 GB.`);
  if (Buffer.byteLength(entry.name) <= NAME_BYTES_MAX) return blockOf(entry, FILE);
  const rest = Buffer.byteLength(` path=${entry.name}\n`);
  const length = rest + String(rest + String(rest).length).length; // The length includes its own digits.
  return Buffer.concat([
    blockOf({ ...entry, name: 'pax', sizeBytes: length }, PAX),
    Buffer.from(`${length} path=${entry.name}\n`),
    paddingOf(length),
    blockOf(entry, FILE),
  ]);
}

function blockOf({ name, sizeBytes, changedAtMs }: TarEntry, type: string): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES);
  const octal = (value: number, at: number, digits: number): void =>
    void block.write(value.toString(8).padStart(digits, '0'), at);
  block.write(name, 0, NAME_BYTES_MAX);
  octal(0o600, 100, 7);
  octal(0, 108, 7);
  octal(0, 116, 7);
  octal(sizeBytes, 124, 11);
  octal(Math.max(0, Math.floor(changedAtMs / 1000)), 136, 11);
  block.write(type, 156);
  block.write('ustar\x0000', 257);
  block.fill(' ', 148, 156);
  const sum = block.reduce((all, byte) => all + byte, 0);
  block.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  return block;
}

export class TarReader {
  readonly #source: AsyncIterator<Buffer>;
  readonly #hash = createHash('sha256');
  #rest: Buffer = Buffer.alloc(0);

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
    const text = (at: number, bytes: number): string =>
      block.toString('utf8', at, at + bytes).split('\0')[0]!;
    const sizeBytes = Number.parseInt(text(124, 12), 8);
    const changedAtMs = Number.parseInt(text(136, 12), 8) * 1000;
    if (!(sizeBytes >= 0 && changedAtMs >= 0)) throw damagedBackup('an entry cannot be read');
    if (text(156, 1) === FILE) return { name: text(0, NAME_BYTES_MAX), sizeBytes, changedAtMs };
    if (text(156, 1) !== PAX || sizeBytes > RECORD_BYTES_MAX) throw damagedBackup('an entry is not a file');
    const [, name] = /^\d+ path=(.*)\n$/s.exec((await this.readAll(sizeBytes)).toString('utf8')) ?? [];
    const entry = name === undefined ? null : await this.next();
    if (name === undefined || !entry) throw damagedBackup('a long name cannot be read');
    return { ...entry, name };
  }

  async *content(sizeBytes: number): AsyncGenerator<Buffer> {
    yield* this.#take(sizeBytes);
    await buffer(this.#take(paddingOf(sizeBytes).length));
  }

  async readAll(sizeBytes: number): Promise<Buffer> {
    return buffer(this.content(sizeBytes));
  }

  async *#take(bytes: number): AsyncGenerator<Buffer> {
    for (let left = bytes; left > 0; ) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next();
        if (next.done) throw damagedBackup('it ends too early');
        this.#rest = next.value;
      }
      const chunk = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(chunk.length);
      left -= chunk.length;
      this.#hash.update(chunk);
      yield chunk;
    }
  }
}
