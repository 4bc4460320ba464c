/**
 * Packs rows of short strings into one buffer: there is no per-string overhead, and hex fingerprints take half the
 * space.
 */

import { Buffer } from 'node:buffer';

const BYTES_MIN = 64 * 1024;
const NUMBER_BYTES = 3; // Enough for the length of any string in an event.
// The positions of the numbers in a row's header.
const COUNT_INDEX = 0;
const FINGERPRINT_SIZE_INDEX = 1;
const OTHER_SIZE_INDEX = 2;
const FIRST_LENGTH_INDEX = 3;
const HEX = /^(?:[0-9a-f]{2})*$/;

/**
 * Row layout: the number of strings; the fingerprints' size in bytes (doubled, plus one if they are hex-decoded); the
 * other strings' size; each string's length; then the fingerprints and the other strings, concatenated.
 */
export class PackedStrings {
  #bytes = Buffer.alloc(BYTES_MIN);
  #used = 0;

  /** Returns the row's offset. */
  add(fingerprints: readonly string[], otherStrings: readonly string[]): number {
    const fingerprintText = fingerprints.join('');
    const otherText = otherStrings.join('');
    const isHex = fingerprints.every((item) => HEX.test(item));
    const fingerprintBytes = isHex ? fingerprintText.length / 2 : Buffer.byteLength(fingerprintText);
    const otherBytes = Buffer.byteLength(otherText);
    const lengths = [...fingerprints, ...otherStrings].map((text) => text.length);
    const header = [lengths.length, fingerprintBytes * 2 + Number(isHex), otherBytes, ...lengths];
    const offset = this.#used;
    this.#used += header.length * NUMBER_BYTES + fingerprintBytes + otherBytes;
    this.#growToFit();
    let position = offset;
    for (const number of header) position = this.#bytes.writeUIntLE(number, position, NUMBER_BYTES);
    position += this.#bytes.write(fingerprintText, position, isHex ? 'hex' : 'utf8');
    this.#bytes.write(otherText, position);
    return offset;
  }

  /** The row's fingerprints, followed by its other strings. */
  at(offset: number): string[] {
    const count = this.#readNumber(offset, COUNT_INDEX);
    const fingerprintHeader = this.#readNumber(offset, FINGERPRINT_SIZE_INDEX);
    const fingerprintsStart = offset + (FIRST_LENGTH_INDEX + count) * NUMBER_BYTES;
    const othersStart = fingerprintsStart + (fingerprintHeader >> 1);
    const othersEnd = othersStart + this.#readNumber(offset, OTHER_SIZE_INDEX);
    const isHex = (fingerprintHeader & 1) === 1;
    const joined =
      this.#bytes.toString(isHex ? 'hex' : 'utf8', fingerprintsStart, othersStart) +
      this.#bytes.toString('utf8', othersStart, othersEnd);
    const texts: string[] = [];
    for (let index = 0, start = 0; index < count; index++) {
      const end = start + this.#readNumber(offset, FIRST_LENGTH_INDEX + index);
      texts.push(joined.slice(start, end));
      start = end;
    }
    return texts;
  }

  save(): Uint8Array {
    return this.#bytes.subarray(0, this.#used);
  }

  restore(saved: Uint8Array): void {
    this.#bytes = Buffer.alloc(Math.max(saved.length, BYTES_MIN));
    this.#bytes.set(saved);
    this.#used = saved.length;
  }

  #growToFit(): void {
    if (this.#used <= this.#bytes.length) return;
    const grown = Buffer.alloc(Math.max(this.#bytes.length * 2, this.#used));
    grown.set(this.#bytes);
    this.#bytes = grown;
  }

  #readNumber(offset: number, index: number): number {
    const position = offset + index * NUMBER_BYTES;
    return this.#bytes[position]! | (this.#bytes[position + 1]! << 8) | (this.#bytes[position + 2]! << 16);
  }
}
