/** Reads little-endian numbers and octets one after the other; what is behind the end is a TnefError. */
import type { Buffer } from 'node:buffer';

/** Why a `winmail.dat` is not unpacked; the message is a short phrase for the trace, about a thing called "it". */
export class TnefError extends Error {}

export class ByteCursor {
  readonly #octets: Buffer;
  #at = 0;

  constructor(octets: Buffer) {
    this.#octets = octets;
  }

  get left(): number {
    return this.#octets.length - this.#at;
  }

  /** A view, never a copy. */
  take(sizeBytes: number): Buffer {
    if (sizeBytes > this.left) throw new TnefError('it is cut off or damaged');
    this.#at += sizeBytes;
    return this.#octets.subarray(this.#at - sizeBytes, this.#at);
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

  /** All that is left, without moving. */
  rest(): Buffer {
    return this.#octets.subarray(this.#at);
  }
}
