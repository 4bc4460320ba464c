/**
 * A bounds-checked BER reader over one array.
 *
 * Supports definite and indefinite lengths and constructed strings (X.690 §8), all of which occur in real mail. Only
 * constructed strings are copied. Depth is limited, and no step costs more than its size times that depth. Bad input
 * only ever throws Asn1Error.
 */
import { Asn1Error } from './asn1-error.ts';
import { decodeBitString, decodeInteger, decodeNumber, decodeString, decodeTime } from './ber-values.ts';
import { decodeOid } from './oid.ts';
import { CONSTRUCTED, constructedTag, TAG } from './tags.ts';

/** Certificates and CMS need about 12 levels; constructed strings some more. */
const DEPTH_MAX = 32;

/** Keeps offsets within the safe integer range. */
const LENGTH_BYTES_MAX = 6;

export interface BitString {
  readonly unusedBits: number;
  readonly bytes: Uint8Array;
}

type ElementRange = Pick<BerElement, 'contentStart' | 'contentEnd' | 'end'>;

/** One element: identifier, length and content as offsets into the array it was read from. */
export class BerElement {
  readonly bytes: Uint8Array;
  readonly tag: number;
  readonly start: number;
  readonly contentStart: number;
  readonly contentEnd: number;
  readonly end: number;
  readonly depth: number;

  constructor(bytes: Uint8Array, start: number, range: ElementRange, depth: number) {
    this.bytes = bytes;
    this.tag = bytes[start] as number;
    this.start = start;
    this.contentStart = range.contentStart;
    this.contentEnd = range.contentEnd;
    this.end = range.end;
    this.depth = depth;
  }

  /** The whole element, header included; aliases the array. */
  get raw(): Uint8Array {
    return this.bytes.subarray(this.start, this.end);
  }

  get content(): Uint8Array {
    return this.bytes.subarray(this.contentStart, this.contentEnd);
  }

  get constructed(): boolean {
    return (this.tag & CONSTRUCTED) !== 0;
  }

  /** True for [tagNumber] of the context-specific class, primitive or constructed. */
  isContext(tagNumber: number): boolean {
    return (this.tag | CONSTRUCTED) === constructedTag(tagNumber);
  }

  /** A cursor over the elements inside. */
  children(): BerCursor {
    if (!this.constructed) throw new Asn1Error('malformed', 'element has no parts');
    return new BerCursor(this.bytes, this.contentStart, this.contentEnd, this.depth + 1);
  }

  /** The content as an OCTET STRING with any tag (IMPLICIT). Segments of a constructed string are joined. */
  octets(): Uint8Array {
    if (!this.constructed) return this.content;
    const segments: Uint8Array[] = [];
    const cursor = this.children();
    while (!cursor.atEnd) segments.push(cursor.next(TAG.octetString).octets());
    return Buffer.concat(segments);
  }

  bits(): BitString {
    if (this.constructed) throw new Asn1Error('unsupported', 'constructed BIT STRING');
    return decodeBitString(this.content);
  }

  oid(): string {
    return decodeOid(this.#primitive());
  }

  /** INTEGER of any size. */
  integer(): bigint {
    return decodeInteger(this.#primitive());
  }

  /** INTEGER or ENUMERATED that must fit a safe number. */
  number(): number {
    return decodeNumber(this.#primitive());
  }

  boolean(): boolean {
    const content = this.#primitive();
    if (content.length !== 1) throw new Asn1Error('malformed', 'BOOLEAN must be one octet');
    return content[0] !== 0;
  }

  /** UTCTime or GeneralizedTime in milliseconds since 1970. */
  time(): number {
    return decodeTime(this.tag, this.#primitive());
  }

  /** A character string of any common type. Control characters are not removed. */
  text(tag: number = this.tag & ~CONSTRUCTED): string {
    return decodeString(tag, this.octets());
  }

  #primitive(): Uint8Array {
    if (this.constructed) throw new Asn1Error('malformed', 'a primitive value is constructed');
    return this.content;
  }
}

/** Walks over the elements of a range. */
export class BerCursor {
  readonly bytes: Uint8Array;
  readonly end: number;
  readonly depth: number;
  position: number;

  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length, depth = 0) {
    if (depth > DEPTH_MAX) throw new Asn1Error('too-deep', `more than ${DEPTH_MAX} levels`);
    this.bytes = bytes;
    this.position = start;
    this.end = end;
    this.depth = depth;
  }

  get atEnd(): boolean {
    return this.position >= this.end;
  }

  /** The next identifier octet; null at the end. */
  get peek(): number | null {
    return this.atEnd ? null : (this.bytes[this.position] as number);
  }

  /** The next element, which must have `tag` if given (a string may be constructed). */
  next(tag?: number): BerElement {
    const found = this.peek;
    if (found === null) throw new Asn1Error('truncated', 'an element is missing');
    if (tag !== undefined && !matchesTag(found, tag)) {
      throw new Asn1Error('malformed', `expected tag 0x${tag.toString(16)}, found 0x${found.toString(16)}`);
    }
    const range = readRange(this.bytes, this.position, this.end);
    const element = new BerElement(this.bytes, this.position, range, this.depth);
    this.position = range.end;
    return element;
  }

  /** The next element if it has this tag (or its constructed form), else null. */
  optional(tag: number): BerElement | null {
    const found = this.peek;
    return found !== null && matchesTag(found, tag) ? this.next() : null;
  }

  /** The next element if it is [tagNumber] of the context-specific class, else null. */
  optionalContext(tagNumber: number): BerElement | null {
    const found = this.peek;
    return found !== null && (found | CONSTRUCTED) === constructedTag(tagNumber) ? this.next() : null;
  }

  sequence(): BerCursor {
    return this.next(TAG.sequence).children();
  }

  set(): BerCursor {
    return this.next(TAG.set).children();
  }

  oid(): string {
    return this.next(TAG.oid).oid();
  }

  integer(): bigint {
    return this.next(TAG.integer).integer();
  }

  number(): number {
    return this.next(TAG.integer).number();
  }

  octets(): Uint8Array {
    return this.next(TAG.octetString).octets();
  }

  bits(): BitString {
    return this.next(TAG.bitString).bits();
  }

  /** Throws if any data remains. */
  finish(): void {
    if (!this.atEnd) throw new Asn1Error('malformed', 'trailing data after the last element');
  }
}

/** Reads an array that contains exactly one element. */
export function readBer(bytes: Uint8Array, tag?: number): BerElement {
  const cursor = new BerCursor(bytes);
  const element = cursor.next(tag);
  cursor.finish();
  return element;
}

/** A string also matches in its constructed form. */
function matchesTag(found: number, expected: number): boolean {
  return found === expected || (isString(expected) && found === (expected | CONSTRUCTED));
}

function isString(tag: number): boolean {
  return tag === TAG.octetString || tag === TAG.bitString || (tag >= TAG.utf8String && tag <= TAG.bmpString);
}

function readRange(bytes: Uint8Array, start: number, end: number): ElementRange {
  const { contentStart, length } = readHeader(bytes, start, end);
  if (length !== null) {
    const contentEnd = contentStart + length;
    return { contentStart, contentEnd, end: contentEnd };
  }
  const contentEnd = findEndOfContents(bytes, contentStart, end);
  return { contentStart, contentEnd, end: contentEnd + 2 };
}

/** X.690 §8.1.2, §8.1.3. `length` is null for the indefinite form; otherwise the content fits before `end`. */
function readHeader(bytes: Uint8Array, start: number, end: number) {
  if (start + 2 > end) throw new Asn1Error('truncated', 'truncated element header');
  const tag = bytes[start] as number;
  if ((tag & 0x1f) === 0x1f) throw new Asn1Error('unsupported', 'tag number above 30');
  if (tag === 0) throw new Asn1Error('malformed', 'unexpected end-of-contents');
  const first = bytes[start + 1] as number;
  if (first === 0x80) {
    if ((tag & CONSTRUCTED) === 0) throw new Asn1Error('malformed', 'indefinite length of a primitive value');
    return { contentStart: start + 2, length: null };
  }
  let contentStart = start + 2;
  let length = first;
  if (first > 0x80) {
    const lengthBytes = first & 0x7f;
    contentStart += lengthBytes;
    if (contentStart > end) throw new Asn1Error('truncated', 'truncated element length');
    length = readLength(bytes, start + 2, contentStart);
  }
  if (length > end - contentStart)
    throw new Asn1Error('truncated', 'an element extends past the end of its container');
  return { contentStart, length };
}

function readLength(bytes: Uint8Array, start: number, end: number): number {
  let length = 0;
  for (let i = start; i < end; i++) {
    if (end - i > LENGTH_BYTES_MAX && bytes[i] !== 0)
      throw new Asn1Error('too-large', 'invalid element length');
    length = length * 256 + (bytes[i] as number);
  }
  return length;
}

/** The offset of the end-of-contents octets that close an indefinite length. Iterative, so nesting uses no stack. */
function findEndOfContents(bytes: Uint8Array, contentStart: number, end: number): number {
  let position = contentStart;
  let openElements = 1;
  for (;;) {
    if (position + 2 > end) throw new Asn1Error('truncated', 'end-of-contents is missing');
    if (bytes[position] === 0 && bytes[position + 1] === 0) {
      openElements -= 1;
      if (openElements === 0) return position;
      position += 2;
      continue;
    }
    const { contentStart: innerStart, length } = readHeader(bytes, position, end);
    if (length !== null) {
      position = innerStart + length;
      continue;
    }
    openElements += 1;
    if (openElements > DEPTH_MAX) throw new Asn1Error('too-deep', `more than ${DEPTH_MAX} levels`);
    position = innerStart;
  }
}
