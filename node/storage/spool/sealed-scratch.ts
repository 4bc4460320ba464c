/**
 * Scratch storage for plaintext: in memory if small, otherwise in an encrypted, unlinked file.
 *
 * The file is unlinked as soon as it is opened, so a crash leaves nothing behind. It is encrypted with AES-256-CTR
 * under a key that only this object holds. No tag is needed, because only this process can write to its unlinked file.
 * The API is synchronous, for the pipeline's worker threads. The file is closed by `close` or on garbage collection.
 */

import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { joinOctets, type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { freeBuffer } from '#node/platform/runtime/free-buffer.ts';
import { trackGarbage } from './minor-gc.ts';
import { CHUNK_BYTES } from './sealed-file.ts';
import { writeChunksSync } from './write-chunks.ts';

const MEMORY_BYTES_MAX = 1024 * 1024; // Each copy of a message may have its own scratch, and all exist at once.
const BLOCK_BYTES = 16;
const KEY_BYTES = 32;
const BLOCK_NUMBER_OFFSET = 8; // The low half of the 128-bit counter.

/** Holds only ciphertext, and never across a yield. */
const readBuffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);

export interface SealedScratch {
  write(piece: Uint8Array): void;
  /** The data written. Nothing may be written afterwards. */
  octets(): Octets;
  /** Frees the storage at once. Whatever was read from it is unusable afterwards. */
  close(): void;
}

/** Closes the file once no scratch, Octets or reader refers to it. */
const finalizer = new FinalizationRegistry<number>((fd) => closeSync(fd));

/** `folder` is created when the first large scratch needs it. */
export function createSealedScratch(folder: string, memoryBytesMax = MEMORY_BYTES_MAX): SealedScratch {
  let chunks: Uint8Array[] = [];
  let lastChunk: Buffer | null = null;
  let lastChunkBytes = 0;
  let sizeBytes = 0;
  let file: ScratchFile | null = null;
  /** Appends the current chunk to the list or the file. With a file, the chunk's buffer is reused. */
  function flushLastChunk(): void {
    if (lastChunk === null) return;
    chunks.push(
      lastChunkBytes === CHUNK_BYTES ? lastChunk : Buffer.from(lastChunk.subarray(0, lastChunkBytes)),
    );
    if (lastChunkBytes === CHUNK_BYTES) trackGarbage(CHUNK_BYTES); // The pieces that filled it.
    lastChunkBytes = 0;
    if (sizeBytes > memoryBytesMax) file ??= new ScratchFile(folder);
    if (file) for (const chunk of chunks.splice(0)) file.append(chunk);
    else lastChunk = null;
  }
  return {
    write(piece) {
      for (let offset = 0; offset < piece.length;) {
        const part = piece.subarray(offset, offset + CHUNK_BYTES - lastChunkBytes);
        lastChunk ??= Buffer.allocUnsafeSlow(CHUNK_BYTES);
        lastChunk.set(part, lastChunkBytes);
        offset += part.length;
        lastChunkBytes += part.length;
        sizeBytes += part.length;
        if (lastChunkBytes === CHUNK_BYTES) flushLastChunk();
      }
    },
    octets() {
      flushLastChunk();
      if (file) return file.octets(sizeBytes);
      return chunks.length === 1 ? toOctets(chunks[0]!) : joinOctets(chunks.map(toOctets));
    },
    close() {
      for (const chunk of chunks) freeBuffer(chunk);
      chunks = [];
      lastChunk = null;
      file?.close();
      file = null;
    },
  };
}

class ScratchFile {
  #fd: number;
  readonly #key = randomBytes(KEY_BYTES);
  readonly #writer = createCipheriv('aes-256-ctr', this.#key, Buffer.alloc(BLOCK_BYTES));

  constructor(folder: string) {
    mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
    const path = join(folder, randomBytes(16).toString('hex'));
    this.#fd = openSync(path, 'wx+', FILE_MODE);
    unlinkSync(path);
    finalizer.register(this, this.#fd, this);
  }

  append(piece: Uint8Array): void {
    writeChunksSync(this.#fd, [this.#writer.update(piece)]);
  }

  close(): void {
    finalizer.unregister(this);
    closeSync(this.#fd);
    this.#fd = -1; // An abandoned reader must fail, not read the next file that gets this descriptor.
  }

  octets(sizeBytes: number): Octets {
    const pieces = (start: number, end: number): Iterable<Uint8Array> => this.#pieces(start, end);
    return {
      sizeBytes,
      slice: (start, end) => Buffer.concat([...pieces(start, end)]),
      chunks: (start = 0, end = sizeBytes) => pieces(start, end),
    };
  }

  /** Reading can start anywhere, because the counter is the block number. */
  *#pieces(start: number, end: number): Iterable<Uint8Array> {
    const counter = Buffer.alloc(BLOCK_BYTES);
    const firstBlock = Math.floor(start / BLOCK_BYTES);
    counter.writeBigUInt64BE(BigInt(firstBlock), BLOCK_NUMBER_OFFSET);
    const reader = createDecipheriv('aes-256-ctr', this.#key, counter);
    let offset = firstBlock * BLOCK_BYTES;
    let skip = start - offset;
    while (offset < end) {
      const bytesRead = readSync(this.#fd, readBuffer, 0, Math.min(CHUNK_BYTES, end - offset), offset);
      if (bytesRead === 0) throw new Error('scratch file is truncated');
      const plain = reader.update(readBuffer.subarray(0, bytesRead));
      trackGarbage(bytesRead);
      offset += bytesRead;
      yield skip > 0 ? plain.subarray(skip) : plain;
      skip = 0;
    }
  }
}
