/**
 * Finds the entries of a revocation list by serial number: four octets a slot, so that half a million entries cost some
 * milliseconds and four megabytes. A string for each would take half a second and sixty megabytes.
 *
 * An open hash table of offsets into the list. Whoever issues a list chooses its serial numbers: the hash has a secret, and
 * a table that fills badly all the same is given up (PROBES_PER_ENTRY_MAX).
 */
import { randomInt } from 'node:crypto';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { extensionsIn } from './extensions.ts';
import { malformed } from './x509-error.ts';

const PROBES_PER_ENTRY_MAX = 32; // Half full, it needs one or two.
const PRIME = 0x01000193;
const secret = randomInt(2 ** 32);
/** How a critical extension says that it is one. Other octets may look so, by chance. */
const CRITICAL = Buffer.from([TAG.boolean, 1, 0xff]);

export class CrlIndex {
  readonly count: number;
  /** An entry has a critical extension. Only lists about several issuers have some that are known here. */
  readonly hasCritical: boolean;
  readonly #der: Uint8Array;
  /** 0: free; no entry begins where the list does. */
  readonly #slots: Uint32Array;

  /** The entries lie from `start` to `end`. Throws X509Error and Asn1Error. */
  constructor(der: Uint8Array, start: number, end: number) {
    this.#der = der;
    let count = 0;
    let hasCritical = false;
    let critical = criticalFrom(der, start);
    for (let at = start; at < end; ) {
      const next = entryEnd(der, at, end);
      count += 1;
      if (critical < next) {
        hasCritical = isCritical(der, at);
        critical = hasCritical ? Number.POSITIVE_INFINITY : criticalFrom(der, next);
      }
      at = next;
    }
    this.count = count;
    this.hasCritical = hasCritical;
    this.#slots = new Uint32Array(2 ** Math.ceil(Math.log2(Math.max(4, count * 2))));
    let probesLeft = (count + 16) * PROBES_PER_ENTRY_MAX;
    const last = this.#slots.length - 1;
    for (let at = start; at < end; at = entryEnd(der, at, end)) {
      const serial = serialStart(der, at);
      let slot = hashOf(der, serial, serial + der[serial - 1]!) & last;
      for (; this.#slots[slot] !== 0; slot = (slot + 1) & last) {
        if (probesLeft-- <= 0) throw malformed('serial numbers made to look alike');
      }
      this.#slots[slot] = at;
    }
  }

  /** Offset of the entry; null: the list does not have it. */
  find(serial: Uint8Array): number | null {
    const last = this.#slots.length - 1;
    let slot = hashOf(serial, 0, serial.length) & last;
    for (; this.#slots[slot] !== 0; slot = (slot + 1) & last) {
      const at = this.#slots[slot]!;
      const start = serialStart(this.#der, at);
      const found = this.#der.subarray(start, start + this.#der[start - 1]!);
      if (Buffer.compare(found, serial) === 0) return at;
    }
    return null;
  }
}

function criticalFrom(der: Uint8Array, at: number): number {
  const found = Buffer.from(der.buffer, der.byteOffset, der.length).indexOf(CRITICAL, at);
  return found < 0 ? Number.POSITIVE_INFINITY : found;
}

function isCritical(der: Uint8Array, entry: number): boolean {
  const fields = new BerCursor(der, entry).sequence();
  fields.next(TAG.integer);
  fields.next();
  const extensions = fields.optional(TAG.sequence)?.children();
  return extensions !== undefined && [...extensionsIn(extensions)].some(({ critical }) => critical);
}

function hashOf(octets: Uint8Array, start: number, end: number): number {
  let hash = secret;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ octets[i]!, PRIME);
  hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}

/** Of the serial's content; its length stands in the octet before. */
function serialStart(der: Uint8Array, entry: number): number {
  const length = der[entry + 1]!;
  return entry + 4 + (length < 0x80 ? 0 : length & 0x7f);
}

/** By the lengths alone where an entry is as most are; an element object for each would cost ten times as much. */
function entryEnd(der: Uint8Array, at: number, end: number): number {
  const length = der[at + 1]!;
  const next = at + 2 + length;
  const isUsual = length < 0x80 && next <= end && der[at] === TAG.sequence && der[at + 2] === TAG.integer;
  if (isUsual && der[at + 3]! < length - 1) return next;
  const cursor = new BerCursor(der, at, end);
  const serial = cursor.sequence().next(TAG.integer);
  if (serial.contentStart !== serialStart(der, at) || serial.contentEnd - serial.contentStart >= 0x80) {
    throw malformed('a serial number');
  }
  return cursor.position;
}
