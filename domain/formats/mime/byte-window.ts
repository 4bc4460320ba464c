/** A forward-only sliding window: consumed bytes are dropped and new ones are appended on demand. */
import { Buffer } from 'node:buffer';
import type { Octets } from './octets.ts';
import { asBuffer } from './text.ts';

export class ByteWindow {
  bytes: Buffer = Buffer.alloc(0);
  /** The source offset of `bytes[0]`. */
  start = 0;
  readonly #chunks: Iterator<Uint8Array>;

  constructor(octets: Octets) {
    this.#chunks = octets.chunks()[Symbol.iterator]();
  }

  /** The offset after the last byte in the window. */
  get end(): number {
    return this.start + this.bytes.length;
  }

  /** Drops the bytes before `keepFrom` and appends the next chunk. Returns false at the end of the input. */
  advance(keepFrom: number): boolean {
    // Copy first, because requesting the next chunk invalidates the current one.
    const retained = Buffer.from(this.bytes.subarray(Math.max(0, keepFrom - this.start)));
    this.start = this.end - retained.length;
    const next = this.#chunks.next();
    if (next.done === true) this.bytes = retained;
    else this.bytes = retained.length === 0 ? asBuffer(next.value) : Buffer.concat([retained, next.value]);
    return next.done !== true;
  }

  /** Like `advance`, but skips chunks without `octet`, and keeps only their last `keepBytes`. */
  advanceTo(octet: number, keepBytes: number): boolean {
    while (true) {
      const keepFrom = Math.max(this.start, this.end - keepBytes);
      const retained = Buffer.from(this.bytes.subarray(keepFrom - this.start));
      const next = this.#chunks.next();
      this.start = keepFrom;
      this.bytes = retained;
      if (next.done === true) return false;
      const chunk = asBuffer(next.value);
      if (chunk.length < keepBytes || chunk.includes(octet)) {
        this.bytes = Buffer.concat([retained, chunk]);
        return true;
      }
      this.start = this.end;
      this.bytes = chunk;
    }
  }

  /** A copy of [from, to), which must be inside the window. */
  copy(from: number, to: number): Uint8Array {
    return Uint8Array.from(this.bytes.subarray(from - this.start, to - this.start));
  }

  /** Releases the source early. */
  close(): void {
    this.#chunks.return?.();
  }
}
