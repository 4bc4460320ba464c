/** Reads little-endian numbers and octets sequentially. Reading past the end throws TnefError. */
import type { Buffer } from 'node:buffer';

/** Why a `winmail.dat` cannot be unpacked. The message is a short phrase for the trace that refers to the file as "it". */
export class TnefError extends Error {}

export class ByteCursor {
  readonly #octets: Buffer;
  #offset = 0;

  constructor(octets: Buffer) {
    this.#octets = octets;
  }

  get remaining(): number {
    return this.#octets.length - this.#offset;
  }

  /** A view, never a copy. */
  take(sizeBytes: number): Buffer {
    if (sizeBytes > this.remaining) throw new TnefError('it is truncated or corrupt');
    this.#offset += sizeBytes;
    return this.#octets.subarray(this.#offset - sizeBytes, this.#offset);
  }

  u8(): number {
    return this.take(1)[0]!;
  }

  u16(): number {
    return this.take(2).readUInt16LE(0);
  }

  u32(): number {
    return this.take(4).readUInt32LE(0);
  }

  /** The remaining bytes, without advancing. */
  rest(): Buffer {
    return this.#octets.subarray(this.#offset);
  }
}
