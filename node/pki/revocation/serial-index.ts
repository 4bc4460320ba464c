/**
 * Maps certificate serial numbers to log positions in 12 bytes each, so 100,000 certificates need two megabytes.
 *
 * An open-addressing hash table. Different CAs may use the same serial and hashes may collide, so callers must read the
 * events and compare.
 */

import { hash } from 'node:crypto';

const SLOTS_MIN = 1024; // A power of two.

export interface SavedSerialIndex {
  readonly positions: Float64Array;
  /** The first 32 bits of the SHA-256 of each serial. */
  readonly marks: Uint32Array;
  readonly count: number;
}

const hashSerial = (serial: string): number => hash('sha256', serial, 'buffer').readUInt32LE(0);

export class SerialIndex {
  /** 0 marks a free slot. Log positions start at 1 and stay below 2^53. */
  #positions: Float64Array = new Float64Array(SLOTS_MIN);
  #hashes: Uint32Array = new Uint32Array(SLOTS_MIN);
  #count = 0;

  add(serial: string, position: bigint): void {
    if (this.#count * 4 >= this.#positions.length * 3) this.#grow(); // Three quarters full.
    this.#put(hashSerial(serial), Number(position));
    this.#count += 1;
  }

  /** The positions of all certificates that may have this serial. */
  *find(serial: string): Iterable<bigint> {
    const serialHash = hashSerial(serial);
    const mask = this.#positions.length - 1;
    for (let slot = serialHash & mask; this.#positions[slot] !== 0; slot = (slot + 1) & mask) {
      if (this.#hashes[slot] === serialHash) yield BigInt(this.#positions[slot]!);
    }
  }

  save(): SavedSerialIndex {
    return { positions: this.#positions, marks: this.#hashes, count: this.#count };
  }

  restore({ positions, marks: hashes, count }: SavedSerialIndex): void {
    this.#positions = positions;
    this.#hashes = hashes;
    this.#count = count;
  }

  #put(serialHash: number, position: number): void {
    const mask = this.#positions.length - 1;
    let slot = serialHash & mask;
    while (this.#positions[slot] !== 0) slot = (slot + 1) & mask;
    this.#positions[slot] = position;
    this.#hashes[slot] = serialHash;
  }

  #grow(): void {
    const positions = this.#positions;
    const hashes = this.#hashes;
    this.#positions = new Float64Array(positions.length * 2);
    this.#hashes = new Uint32Array(hashes.length * 2);
    for (const [slot, position] of positions.entries())
      if (position !== 0) this.#put(hashes[slot]!, position);
  }
}
