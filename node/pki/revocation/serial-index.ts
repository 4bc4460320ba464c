/**
 * Where in the log certificates are, by their serial numbers: 12 octets each, so that those of a hundred thousand partners
 * need two megabytes.
 *
 * An open hash table. Serials of different authorities may be equal, and two serials may look alike here: whoever asks
 * reads the events and compares.
 */
import { hash } from 'node:crypto';

const SLOTS_MIN = 1024; // A power of two.

export interface SavedSerialIndex {
  readonly positions: Float64Array;
  readonly marks: Uint32Array;
  readonly count: number;
}

export class SerialIndex {
  /** 0: free. Positions of the log count from 1 and stay below 2^53. */
  #positions: Float64Array = new Float64Array(SLOTS_MIN);
  #marks: Uint32Array = new Uint32Array(SLOTS_MIN);
  #count = 0;

  add(serial: string, position: bigint): void {
    if (this.#count * 4 >= this.#positions.length * 3) this.#grow();
    const digest = hash('sha256', serial, 'buffer');
    this.#put(digest.readUInt32LE(0), Number(position));
    this.#count += 1;
  }

  /** Of all that may have it. */
  *find(serial: string): Iterable<bigint> {
    const mark = hash('sha256', serial, 'buffer').readUInt32LE(0);
    const last = this.#positions.length - 1;
    for (let slot = mark & last; this.#positions[slot] !== 0; slot = (slot + 1) & last) {
      if (this.#marks[slot] === mark) yield BigInt(this.#positions[slot]!);
    }
  }

  save(): SavedSerialIndex {
    return { positions: this.#positions, marks: this.#marks, count: this.#count };
  }

  restore({ positions, marks, count }: SavedSerialIndex): void {
    this.#positions = positions;
    this.#marks = marks;
    this.#count = count;
  }

  #put(mark: number, position: number): void {
    const last = this.#positions.length - 1;
    let slot = mark & last;
    while (this.#positions[slot] !== 0) slot = (slot + 1) & last;
    this.#positions[slot] = position;
    this.#marks[slot] = mark;
  }

  #grow(): void {
    const [positions, marks] = [this.#positions, this.#marks];
    this.#positions = new Float64Array(positions.length * 2);
    this.#marks = new Uint32Array(marks.length * 2);
    for (const [slot, position] of positions.entries()) if (position !== 0) this.#put(marks[slot]!, position);
  }
}
