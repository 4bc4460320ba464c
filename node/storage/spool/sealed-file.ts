/**
 * Sealed files: the on-disk format of messages, readable only by the process that holds the private key.
 *
 * Layout: magic `SGF1` | key length u16 | sealed key | chunks. The file key is sealed to an X25519 public key
 * (sealed-box.ts). The plaintext is `u32 headerLength | header JSON | message`, split into chunks of CHUNK_BYTES. Each
 * is encrypted with AES-256-GCM and the nonce `7 zero bytes | u32 index | last flag` (the STREAM construction, which
 * detects truncation, reordering and extension). The fixed chunk size allows random access.
 *
 * Errors: `SealedFileError` for anything that fails authentication. No plaintext of such a chunk is ever returned.
 */

import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { freeBuffer } from '#node/platform/runtime/free-buffer.ts';
import { trackGarbage } from './minor-gc.ts';
import { pooledRandomBytes } from './random-pool.ts';
import { BOX_OVERHEAD_BYTES, sealToPublicKey } from './sealed-box.ts';

const MAGIC = Buffer.from('SGF1');
export const CHUNK_BYTES = 64 * 1024; // Tags add 0.03% at this size, and range reads stay small.
const TAG_BYTES = 16;
const SEALED_CHUNK_BYTES = CHUNK_BYTES + TAG_BYTES;
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const NONCE_INDEX_OFFSET = 7;
const NONCE_LAST_FLAG_OFFSET = 11;
const SPACE = 0x20;
/** The magic and the u16 length of the sealed key. */
const FILE_HEAD_BYTES = 6;
/** The u32 length that precedes the header's JSON. */
const LENGTH_BYTES = 4;
/** The offset of the first chunk in a file from `Sealer`, after the magic, length and sealed key. */
const PREAMBLE_BYTES = FILE_HEAD_BYTES + BOX_OVERHEAD_BYTES + KEY_BYTES;
/** Small files are padded to a multiple of this, so that one can overwrite another without changing its size (spare-files.ts). */
export const FILE_STEP_BYTES = 4096;

export const hasSealedMagic = (start: Uint8Array): boolean => MAGIC.equals(start.subarray(0, MAGIC.length));

export class SealedFileError extends Error {
  readonly code = 'sealed-file-damaged';
}

/** A reusable buffer for one chunk, so that a message does not leave its size in garbage. Never held across an await. */
const chunkBuffer = Buffer.allocUnsafeSlow(SEALED_CHUNK_BYTES);

/** The cached chunks of all open files. They are not garbage yet, and a collection would only move them to the old generation. */
const cachedBuffers = new Set<ArrayBufferLike>();

function chunkNonce(index: number, last: boolean): Buffer {
  const nonce = Buffer.allocUnsafe(NONCE_BYTES).fill(0);
  nonce.writeUInt32BE(index, NONCE_INDEX_OFFSET);
  nonce[NONCE_LAST_FLAG_OFFSET] = last ? 1 : 0;
  return nonce;
}

/**
 * Turns plaintext pieces into the bytes of a sealed file, in one of three ways:
 *
 * - `begin(header)`, `push`, `end`.
 * - `sealAll`, for a small message.
 * - If the header is known only afterwards (it contains the size): `beginWithoutHeader`, `push`, `end`, and finally
 *   `sealHeader(header)`, whose bytes go at the start of the file.
 */
export class Sealer {
  readonly #key = pooledRandomBytes(KEY_BYTES);
  readonly #keyObject = createSecretKey(this.#key);
  readonly #recipient: Uint8Array;
  #index = 0;
  #pending: Uint8Array[] = [];
  #pendingBytes = 0;
  #reservedHeaderChunks = 0;

  /** `recipientPublicKey` is a raw 32-byte X25519 key. */
  constructor(recipientPublicKey: Uint8Array) {
    this.#recipient = recipientPublicKey;
  }

  begin(header: unknown): Buffer[] {
    const json = Buffer.from(JSON.stringify(header));
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32BE(json.length);
    return [...this.#preamble(), ...this.push(length), ...this.push(json)];
  }

  /** The whole file, padded to a multiple of FILE_STEP_BYTES with white space after the header's JSON. */
  sealAll(header: unknown, pieces: readonly Uint8Array[]): Buffer[] {
    const json = Buffer.from(JSON.stringify(header));
    const messageBytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
    const prefix = Buffer.allocUnsafe(
      paddedBytes(LENGTH_BYTES + json.length + messageBytes) - messageBytes,
    ).fill(SPACE);
    prefix.writeUInt32BE(prefix.length - LENGTH_BYTES);
    json.copy(prefix, LENGTH_BYTES);
    const out = [...this.#preamble(), ...this.push(prefix)];
    for (const piece of pieces) out.push(...this.push(piece));
    out.push(...this.end());
    return out;
  }

  /**
   * Reserves whole chunks for the header (padded with white space), so that the message starts on a chunk boundary.
   * Returns the file offset for the output of the first `push`.
   */
  beginWithoutHeader(headerBytesMax: number): number {
    this.#reservedHeaderChunks = Math.ceil((LENGTH_BYTES + headerBytesMax) / CHUNK_BYTES);
    this.#index = this.#reservedHeaderChunks;
    return PREAMBLE_BYTES + this.#reservedHeaderChunks * SEALED_CHUNK_BYTES;
  }

  /** Call once, after `end`. Throws if the header is longer than the size passed to `beginWithoutHeader`. */
  sealHeader(header: unknown): Buffer[] {
    const json = Buffer.from(JSON.stringify(header));
    const plain = Buffer.alloc(this.#reservedHeaderChunks * CHUNK_BYTES, SPACE);
    if (json.length > plain.length - LENGTH_BYTES)
      throw new RangeError(`header is too large (${json.length} bytes)`);
    plain.writeUInt32BE(plain.length - LENGTH_BYTES);
    json.copy(plain, LENGTH_BYTES);
    const out = this.#preamble();
    this.#index = 0;
    for (let offset = 0; offset < plain.length; offset += CHUNK_BYTES) {
      out.push(...this.#chunk(plain.subarray(offset, offset + CHUNK_BYTES), false));
    }
    this.#reservedHeaderChunks = 0; // Makes a second call fail, since it would reuse the nonces for different plaintext.
    return out;
  }

  #preamble(): Buffer[] {
    const sealedKey = sealToPublicKey(this.#recipient, this.#key);
    const head = Buffer.alloc(FILE_HEAD_BYTES);
    MAGIC.copy(head);
    head.writeUInt16BE(sealedKey.length, MAGIC.length);
    return [head, sealedKey];
  }

  /** `bytes` must not be modified afterwards. Returns whole chunks that became ready. */
  push(bytes: Uint8Array): Buffer[] {
    this.#pending.push(bytes);
    this.#pendingBytes += bytes.length;
    if (this.#pendingBytes <= CHUNK_BYTES) return []; // Hold back a full chunk: only `end` knows which one is the last.
    let offset = CHUNK_BYTES - (this.#pendingBytes - bytes.length);
    this.#pending[this.#pending.length - 1] = bytes.subarray(0, offset);
    const out = this.#sealPending(false);
    for (; bytes.length - offset > CHUNK_BYTES; offset += CHUNK_BYTES) {
      out.push(...this.#chunk(bytes.subarray(offset, offset + CHUNK_BYTES), false));
    }
    if (!cachedBuffers.has(bytes.buffer)) trackGarbage(this.#pendingBytes - (bytes.length - offset));
    this.#pending = [bytes.subarray(offset)];
    this.#pendingBytes = bytes.length - offset;
    return out;
  }

  end(): Buffer[] {
    return this.#sealPending(true);
  }

  #sealPending(last: boolean): Buffer[] {
    let offset = 0;
    for (const piece of this.#pending) {
      chunkBuffer.set(piece, offset);
      offset += piece.length;
    }
    const sealed = this.#chunk(chunkBuffer.subarray(0, offset), last);
    // Leave no plaintext in the shared buffer. An earlier chunk may have filled all of it.
    if (last) chunkBuffer.fill(0, 0, this.#index > 1 ? CHUNK_BYTES : offset);
    this.#pending = [];
    return sealed;
  }

  #chunk(plain: Uint8Array, last: boolean): Buffer[] {
    const cipher = createCipheriv('aes-256-gcm', this.#keyObject, chunkNonce(this.#index++, last));
    const sealed = cipher.update(plain);
    cipher.final(); // GCM produces no final output.
    return [sealed, cipher.getAuthTag()];
  }
}

/** Rounds a plaintext length up so that its file is a multiple of FILE_STEP_BYTES. */
function paddedBytes(plainBytes: number): number {
  let padded = plainBytes;
  for (;;) {
    const remainder =
      (PREAMBLE_BYTES + padded + Math.ceil(padded / CHUNK_BYTES) * TAG_BYTES) % FILE_STEP_BYTES;
    if (remainder === 0) return padded;
    padded += FILE_STEP_BYTES - remainder;
  }
}

/** An open sealed file. `close` when done; its Octets are unusable afterwards. */
export interface OpenedFile<H> {
  readonly header: H;
  readonly octets: Octets;
  /** With `freeChunks`, chunks and slices that were read from the file become unusable too, which spares the garbage collector. */
  close(options?: { readonly freeChunks: boolean }): void;
}

/** Opens a sealed file and reads the sealed key at its start. */
function readSealedKey(path: string): { fd: number; sealedKey: Buffer } {
  const fd = openSync(path, 'r');
  const prefix = Buffer.allocUnsafe(PREAMBLE_BYTES); // One read suffices for a sealed key of the usual size.
  const prefixBytes = readSync(fd, prefix, 0, PREAMBLE_BYTES, 0);
  if (prefixBytes < FILE_HEAD_BYTES || !hasSealedMagic(prefix)) {
    closeSync(fd);
    throw new SealedFileError('not a sealed file');
  }
  const keyBytes = prefix.readUInt16BE(MAGIC.length);
  if (FILE_HEAD_BYTES + keyBytes === prefixBytes)
    return { fd, sealedKey: prefix.subarray(FILE_HEAD_BYTES, prefixBytes) };
  const sealedKey = Buffer.alloc(keyBytes);
  if (readSync(fd, sealedKey, 0, sealedKey.length, FILE_HEAD_BYTES) !== sealedKey.length) {
    closeSync(fd);
    throw new SealedFileError('sealed file is truncated');
  }
  return { fd, sealedKey };
}

/** Opens a file whose key `unsealKey` decrypts. The header is read and checked at once. */
export async function openSealedFile<H>(
  path: string,
  unsealKey: (sealedKey: Uint8Array) => Promise<Uint8Array>,
): Promise<OpenedFile<H>> {
  const { fd, sealedKey } = readSealedKey(path);
  let reader: DecryptingReader | null = null;
  const close = ({ freeChunks } = { freeChunks: false }): void => {
    reader?.release(freeChunks);
    closeSync(fd);
  };
  try {
    reader = new DecryptingReader(fd, FILE_HEAD_BYTES + sealedKey.length, await unsealKey(sealedKey));
    const headerLength = reader.range(0, LENGTH_BYTES).readUInt32BE(0);
    if (headerLength > reader.plainBytes - LENGTH_BYTES) throw new SealedFileError('header longer than file');
    const header = JSON.parse(reader.range(LENGTH_BYTES, LENGTH_BYTES + headerLength).toString('utf8')) as H;
    return { header, octets: messageOctets(reader, LENGTH_BYTES + headerLength), close };
  } catch (error) {
    close();
    throw error;
  }
}

function messageOctets(reader: DecryptingReader, base: number): Octets {
  const sizeBytes = reader.plainBytes - base;
  const checkRange = (start: number, end: number): void => {
    if (start < 0 || end > sizeBytes || start > end)
      throw new RangeError(`invalid byte range [${start}, ${end})`);
  };
  return {
    sizeBytes,
    slice(start, end) {
      checkRange(start, end);
      return reader.range(base + start, base + end);
    },
    chunks(start = 0, end = sizeBytes) {
      checkRange(start, end);
      return reader.pieces(base + start, base + end);
    },
  };
}

/** Every message is read several times, so the chunks of a file up to this size are decrypted once and cached. */
const CACHED_FILE_BYTES_MAX = 4 * 1024 * 1024;
/** This thread's remaining cache budget, across all open files. */
let cacheBytesLeft = 2 * CACHED_FILE_BYTES_MAX;

class DecryptingReader {
  readonly plainBytes: number;
  readonly #fd: number;
  readonly #start: number;
  readonly #key: KeyObject;
  readonly #chunkCount: number;
  readonly #sealedBytes: number;
  /** Kept even if it does not fit in the cache. */
  #lastDecrypted: { readonly index: number; readonly plain: Buffer } | null = null;
  readonly #chunkCache = new Map<number, Buffer>();

  constructor(fd: number, start: number, key: Uint8Array) {
    this.#fd = fd;
    this.#start = start;
    this.#key = createSecretKey(key);
    this.#sealedBytes = fstatSync(fd).size - start;
    this.#chunkCount = Math.max(1, Math.ceil(this.#sealedBytes / SEALED_CHUNK_BYTES));
    this.plainBytes = this.#sealedBytes - this.#chunkCount * TAG_BYTES;
    const lastChunkBytes = this.#sealedBytes - (this.#chunkCount - 1) * SEALED_CHUNK_BYTES;
    if (this.plainBytes < LENGTH_BYTES || lastChunkBytes < TAG_BYTES)
      throw new SealedFileError('sealed file is truncated');
    this.#chunk(this.#chunkCount - 1); // Detects truncation before anything is read.
  }

  release(freeChunks: boolean): void {
    for (const plain of this.#chunkCache.values()) {
      cacheBytesLeft += plain.length;
      cachedBuffers.delete(plain.buffer);
      if (freeChunks) freeBuffer(plain);
      else if (plain.length === CHUNK_BYTES) trackGarbage(CHUNK_BYTES);
    }
    this.#chunkCache.clear();
  }

  #chunk(index: number): Buffer {
    if (this.#lastDecrypted?.index === index) return this.#lastDecrypted.plain;
    const cached = this.#chunkCache.get(index);
    if (cached) return cached;
    const plain = this.#decryptChunk(index);
    if (this.plainBytes <= CACHED_FILE_BYTES_MAX && plain.length <= cacheBytesLeft) {
      cacheBytesLeft -= plain.length;
      this.#chunkCache.set(index, plain);
      cachedBuffers.add(plain.buffer);
    } else if (plain.length === CHUNK_BYTES) trackGarbage(CHUNK_BYTES);
    this.#lastDecrypted = { index, plain };
    return plain;
  }

  #decryptChunk(index: number): Buffer {
    const offset = index * SEALED_CHUNK_BYTES;
    const length = Math.min(SEALED_CHUNK_BYTES, this.#sealedBytes - offset);
    const sealed = chunkBuffer.subarray(0, length);
    if (readSync(this.#fd, sealed, 0, sealed.length, this.#start + offset) !== sealed.length) {
      throw new SealedFileError('sealed file is truncated');
    }
    const tagOffset = sealed.length - TAG_BYTES;
    const decipher = createDecipheriv(
      'aes-256-gcm',
      this.#key,
      chunkNonce(index, index === this.#chunkCount - 1),
      { authTagLength: TAG_BYTES }, // Otherwise Node accepts a tag truncated to four bytes.
    );
    decipher.setAuthTag(sealed.subarray(tagOffset));
    const plain = decipher.update(sealed.subarray(0, tagOffset));
    try {
      decipher.final();
    } catch {
      throw new SealedFileError(`chunk ${index} does not authenticate`);
    }
    return plain;
  }

  range(start: number, end: number): Buffer {
    const pieces = [...this.pieces(start, end)];
    return pieces.length === 1 ? (pieces[0] as Buffer) : Buffer.concat(pieces);
  }

  *pieces(start: number, end: number): Iterable<Buffer> {
    let offset = start;
    while (offset < end) {
      const index = Math.floor(offset / CHUNK_BYTES);
      const base = index * CHUNK_BYTES;
      const piece = this.#chunk(index).subarray(offset - base, Math.min(end - base, CHUNK_BYTES));
      if (piece.length === 0) throw new SealedFileError('sealed file is truncated');
      yield piece;
      offset += piece.length;
    }
  }
}
