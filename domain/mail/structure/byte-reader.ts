/** Reads a binary format from a stream of chunks in one pass, without buffering skipped bytes. */

/** The content does not have the structure that its reader expects. */
class UnexpectedContentError extends Error {}

export function expectContent(isAsExpected: boolean): asserts isAsExpected {
  if (!isAsExpected) throw new UnexpectedContentError();
}

/** Returns null if `read` finds unexpected content. */
export function tryParse<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof UnexpectedContentError) return null;
    throw error;
  }
}

export class ByteReader {
  /** The number of bytes read so far. */
  position = 0;
  readonly #chunks: Iterator<Uint8Array>;
  #chunk: Uint8Array = new Uint8Array(0);
  #chunkOffset = 0;

  constructor(chunks: Iterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.iterator]();
  }

  /** The next byte without consuming it; null at the end. */
  peek(): number | null {
    while (this.#chunkOffset >= this.#chunk.length) {
      const next = this.#chunks.next();
      if (next.done) return null;
      this.#chunk = next.value;
      this.#chunkOffset = 0;
    }
    return this.#chunk[this.#chunkOffset] ?? null;
  }

  readByte(): number {
    const byte = this.peek();
    expectContent(byte !== null);
    this.#chunkOffset += 1;
    this.position += 1;
    return byte;
  }

  /** An unsigned big-endian integer. */
  readInteger(sizeBytes: number): number {
    let value = 0;
    for (let i = 0; i < sizeBytes; i += 1) value = value * 256 + this.readByte();
    return value;
  }

  /** Passes the skipped bytes to `onChunk`, which must copy what it keeps. */
  skip(sizeBytes: number, onChunk?: (chunk: Uint8Array) => void): void {
    const end = this.position + sizeBytes;
    while (this.position < end) {
      expectContent(this.peek() !== null);
      const count = Math.min(end - this.position, this.#chunk.length - this.#chunkOffset);
      onChunk?.(this.#chunk.subarray(this.#chunkOffset, this.#chunkOffset + count));
      this.#chunkOffset += count;
      this.position += count;
    }
  }

  /** Only zero padding and line endings may follow. */
  expectEnd(): void {
    while (this.peek() !== null) {
      const byte = this.readByte();
      expectContent(byte === 0 || byte === 0x0d || byte === 0x0a);
    }
  }
}
