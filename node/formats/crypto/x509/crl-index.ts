/**
 * The index of a CRL: an open-addressing hash table of entry offsets, keyed by serial number. At four octets per slot, half a
 * million entries take a few milliseconds and 4 MB; one string each would take half a second and 60 MB.
 *
 * The issuer chooses the serial numbers, so the hash is keyed with a secret, and a CRL that still causes too many
 * collisions is rejected.
 */
import { randomInt } from 'node:crypto';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { iterateExtensions } from './extensions.ts';
import { malformed } from './x509-error.ts';

const PROBES_PER_ENTRY_MAX = 32; // A half-full table needs one or two.
const FNV_PRIME = 0x01000193;
const hashSeed = randomInt(2 ** 32);
/** The encoding of an extension's critical flag. The same octets may also occur elsewhere by chance. */
const CRITICAL_FLAG = Buffer.from([TAG.boolean, 1, 0xff]);

export class CrlIndex {
  readonly count: number;
  /** Some entry has a critical extension. The only known one occurs in indirect CRLs. */
  readonly hasCriticalExtension: boolean;
  readonly #der: Uint8Array;
  /** 0 marks a free slot, since no entry is at offset 0. */
  readonly #slots: Uint32Array;

  /** The entries lie from `start` to `end`. Throws X509Error and Asn1Error. */
  constructor(der: Uint8Array, start: number, end: number) {
    this.#der = der;
    let count = 0;
    let hasCriticalExtension = false;
    let nextCriticalFlag = findCriticalFlag(der, start);
    for (let offset = start; offset < end;) {
      const next = entryEnd(der, offset, end);
      count += 1;
      if (nextCriticalFlag < next) {
        hasCriticalExtension = isCritical(der, offset);
        nextCriticalFlag = hasCriticalExtension ? Number.POSITIVE_INFINITY : findCriticalFlag(der, next);
      }
      offset = next;
    }
    this.count = count;
    this.hasCriticalExtension = hasCriticalExtension;
    this.#slots = new Uint32Array(2 ** Math.ceil(Math.log2(Math.max(4, count * 2))));
    let probesLeft = (count + 16) * PROBES_PER_ENTRY_MAX;
    const slotMask = this.#slots.length - 1;
    for (let offset = start; offset < end; offset = entryEnd(der, offset, end)) {
      const serial = serialStart(der, offset);
      let slot = hashSerial(der, serial, serial + der[serial - 1]!) & slotMask;
      for (; this.#slots[slot] !== 0; slot = (slot + 1) & slotMask) {
        if (probesLeft-- <= 0) throw malformed('too many colliding serial numbers');
      }
      this.#slots[slot] = offset;
    }
  }

  /** The entry's offset, or null if the serial number is not listed. */
  find(serial: Uint8Array): number | null {
    const slotMask = this.#slots.length - 1;
    let slot = hashSerial(serial, 0, serial.length) & slotMask;
    for (; this.#slots[slot] !== 0; slot = (slot + 1) & slotMask) {
      const offset = this.#slots[slot]!;
      const start = serialStart(this.#der, offset);
      const found = this.#der.subarray(start, start + this.#der[start - 1]!);
      if (Buffer.compare(found, serial) === 0) return offset;
    }
    return null;
  }
}

function findCriticalFlag(der: Uint8Array, offset: number): number {
  const found = Buffer.from(der.buffer, der.byteOffset, der.length).indexOf(CRITICAL_FLAG, offset);
  return found < 0 ? Number.POSITIVE_INFINITY : found;
}

function isCritical(der: Uint8Array, entry: number): boolean {
  const fields = new BerCursor(der, entry).sequence();
  fields.next(TAG.integer);
  fields.next();
  const extensions = fields.optional(TAG.sequence)?.children();
  return extensions !== undefined && [...iterateExtensions(extensions)].some(({ critical }) => critical);
}

/** FNV-1a, followed by a round of MurmurHash3's final mix. */
function hashSerial(octets: Uint8Array, start: number, end: number): number {
  let hash = hashSeed;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ octets[i]!, FNV_PRIME);
  hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}

/** The offset of the serial number's content. Its length is in the preceding octet. */
function serialStart(der: Uint8Array, entry: number): number {
  const length = der[entry + 1]!;
  return entry + 4 + (length < 0x80 ? 0 : length & 0x7f);
}

/** Has a fast path for typical entries, because creating an element object for each would be ten times slower. */
function entryEnd(der: Uint8Array, offset: number, end: number): number {
  const length = der[offset + 1]!;
  const next = offset + 2 + length;
  const isTypical =
    length < 0x80 && next <= end && der[offset] === TAG.sequence && der[offset + 2] === TAG.integer;
  if (isTypical && der[offset + 3]! < length - 1) return next;
  const cursor = new BerCursor(der, offset, end);
  const serial = cursor.sequence().next(TAG.integer);
  if (serial.contentStart !== serialStart(der, offset) || serial.contentEnd - serial.contentStart >= 0x80) {
    throw malformed('invalid serial number');
  }
  return cursor.position;
}
