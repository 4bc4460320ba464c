/** Message data in chunks, so that a large message never has to be in memory as a whole. */
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';

/** Bounds the cases that do need it all: ECDSA, rare ciphers and irregular armour. A 50 MB message fits. */
export const MESSAGE_BYTES_MAX = 72 * 1024 * 1024;

/** Up to this size, the output of a step is kept in memory. Larger data is produced again or goes to scratch space. */
export const IN_MEMORY_BYTES_MAX = 3 * 1024 * 1024;

/** An array, or a function that yields the same octets on every call. It may reuse the memory of a chunk. */
export type Source = Uint8Array | (() => Iterable<Uint8Array>);

export const toChunks = (source: Source): Iterable<Uint8Array> =>
  source instanceof Uint8Array ? [source] : source();

/** Large enough to make the cost of a call negligible, and small enough for the CPU's cache. */
export const BLOCK_BYTES_MAX = 64 * 1024;

/** Splits chunks that are longer than BLOCK_BYTES_MAX. */
export function* splitIntoBlocks(chunks: Iterable<Uint8Array>): Generator<Buffer> {
  for (const chunk of chunks) {
    const buffer = asBuffer(chunk);
    for (let offset = 0; offset < buffer.length; offset += BLOCK_BYTES_MAX)
      yield buffer.subarray(offset, offset + BLOCK_BYTES_MAX);
  }
}

/** Reads chunked data in blocks of any size. */
export class ChunkReader {
  readonly #chunks: Iterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(chunks: Iterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.iterator]();
  }

  get isAtEnd(): boolean {
    while (this.#rest.length === 0) {
      const next = this.#chunks.next();
      if (next.done) return true;
      this.#rest = next.value;
    }
    return false;
  }

  /** Overwrites all of `target` and returns it. The caller must know that enough data remains. */
  fill(target: Buffer): Buffer {
    for (let offset = 0; offset < target.length;) {
      if (this.isAtEnd) throw new RangeError('the data is shorter than when it was first read');
      const taken = this.#rest.subarray(0, target.length - offset);
      target.set(taken, offset);
      offset += taken.length;
      this.#rest = this.#rest.subarray(taken.length);
    }
    return target;
  }

  /** Reads `sizeBytes` in blocks, of which only the last may be shorter. Each block overwrites the previous one. */
  *blocks(sizeBytes: number, blockBytes: number): Generator<Buffer> {
    const block = Buffer.allocUnsafe(Math.min(blockBytes, sizeBytes));
    for (let remaining = sizeBytes; remaining > 0; remaining -= blockBytes)
      yield this.fill(block.subarray(0, remaining));
  }
}

/** Temporary storage for plaintext. */
export interface Scratch {
  write(chunk: Uint8Array): void;
  octets(): Octets;
  close(): void;
}

export function createMemoryScratch(): Scratch {
  const chunks: Uint8Array[] = [];
  return {
    write: (chunk) => void chunks.push(Buffer.from(chunk)),
    octets: () => toOctets(Buffer.concat(chunks)),
    close() {},
  };
}
