/**
 * A pull parser for chunked BER. Large strings are streamed; everything else is read element by element.
 *
 * The caller uses `enter` on a constructed element, reads or skips its children with the help of `peek`, and calls
 * `leave` at its end. Definite and indefinite lengths are supported, container bounds are enforced, and the caller
 * limits memory use. Bad input throws Asn1Error; errors from the source propagate.
 */
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { CONSTRUCTED, TAG } from '#node/formats/crypto/asn1/tags.ts';

/** As in ber-reader.ts. */
const DEPTH_MAX = 32;
const LENGTH_BYTES_MAX = 8;

interface Header {
  readonly tag: number;
  /** Null = indefinite. */
  readonly length: number | null;
  /** The raw identifier and length octets, which may be covered by a signature. */
  readonly raw: Uint8Array;
}

interface Container {
  /** Offset of its end; null = indefinite. */
  readonly end: number | null;
  /** The offset that no child may exceed. */
  readonly limit: number;
}

const EMPTY = new Uint8Array(0);
const TOP_LEVEL: Container = { end: null, limit: Number.MAX_SAFE_INTEGER };

export class BerStream {
  readonly #source: Iterator<Uint8Array>;
  readonly #containers: Container[] = [];
  #chunk: Uint8Array = EMPTY;
  #position = 0;
  #chunkOffset = 0; // The offset of the current chunk in the input.

  constructor(source: Iterable<Uint8Array>) {
    this.#source = source[Symbol.iterator]();
  }

  /** The next identifier octet; null at the end of the container (or of the source, outside of all). */
  get peek(): number | null {
    const { end } = this.#container;
    if (end !== null) return this.offset >= end ? null : this.#byteAt(0);
    if (this.#containers.length === 0) return this.#ensureAvailable(1) ? this.#byteAt(0) : null;
    const first = this.#byteAt(0);
    if (first !== 0) return first;
    if (this.#byteAt(1) !== 0) throw new Asn1Error('malformed', 'tag 0 in an indefinite length');
    return null;
  }

  enter(tag: number): void {
    this.#push(this.#expect(tag));
  }

  /** Closes the innermost container, which must be at its end. */
  leave(): void {
    if (this.peek !== null) throw new Asn1Error('malformed', 'trailing data after the last element');
    const container = this.#containers.pop();
    if (container?.end === null) this.#position += 2;
  }

  /** Copies one whole element. Throws `too-large` if it exceeds `bytesMax`. */
  element(bytesMax: number): Uint8Array {
    const parts: Uint8Array[] = [];
    let size = 0;
    const append = (part: Uint8Array) => {
      size += part.length;
      parts.push(part);
    };
    let openElements = 0;
    do {
      if (openElements > 0 && this.#byteAt(0) === 0 && this.#byteAt(1) === 0) {
        append(this.#take(2));
        openElements -= 1;
        continue;
      }
      const header = this.#readHeader();
      append(header.raw);
      if (header.length === null) {
        openElements += 1;
        if (openElements > DEPTH_MAX) throw new Asn1Error('too-deep', `more than ${DEPTH_MAX} levels`);
      }
      if (size + (header.length ?? 0) > bytesMax) throw new Asn1Error('too-large', 'an element');
      if (header.length !== null) append(this.#take(header.length));
    } while (openElements > 0);
    return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
  }

  /** Yields the content of an OCTET STRING with the given tag, primitive or segmented. Must be consumed completely. */
  *octets(primitiveTag: number = TAG.octetString): Generator<Uint8Array> {
    const header = this.#readHeader();
    if (header.tag === primitiveTag && header.length !== null) {
      yield* this.#chunks(header.length);
      return;
    }
    if (header.tag !== (primitiveTag | CONSTRUCTED))
      throw new Asn1Error('malformed', 'an OCTET STRING is missing');
    const outerDepth = this.#containers.length;
    this.#push(header);
    while (this.#containers.length > outerDepth) {
      if (this.peek === null) {
        this.leave();
        continue;
      }
      const segment = this.#readHeader();
      if (segment.tag === TAG.octetString && segment.length !== null) yield* this.#chunks(segment.length);
      else if (segment.tag === (TAG.octetString | CONSTRUCTED)) this.#push(segment);
      else throw new Asn1Error('malformed', 'a segment is not an OCTET STRING');
    }
  }

  /** Skips whole elements whose size is known from an earlier pass. */
  skip(sizeBytes: number): void {
    for (const _chunk of this.#chunks(this.#checkBounds(sizeBytes))) {
      // Iterating advances the position.
    }
  }

  /** Lets the source release its resources. */
  close(): void {
    this.#source.return?.();
  }

  /** The number of octets consumed. */
  get offset(): number {
    return this.#chunkOffset + this.#position;
  }

  get #container(): Container {
    return this.#containers.at(-1) ?? TOP_LEVEL;
  }

  #push({ tag, length }: Header): void {
    if ((tag & CONSTRUCTED) === 0) throw new Asn1Error('malformed', 'element has no parts');
    if (this.#containers.length >= DEPTH_MAX)
      throw new Asn1Error('too-deep', `more than ${DEPTH_MAX} levels`);
    const end = length === null ? null : this.offset + length;
    this.#containers.push({ end, limit: end ?? this.#container.limit });
  }

  #expect(tag: number): Header {
    const found = this.peek;
    if (found !== tag) {
      const text = found === null ? 'nothing' : `0x${found.toString(16)}`;
      const code = found === null ? 'truncated' : 'malformed';
      throw new Asn1Error(code, `expected tag 0x${tag.toString(16)}, found ${text}`);
    }
    return this.#readHeader();
  }

  #readHeader(): Header {
    const start = this.#take(2);
    const [tag, first] = start as unknown as [number, number];
    if ((tag & 0x1f) === 0x1f) throw new Asn1Error('unsupported', 'tag number above 30');
    if (tag === 0) throw new Asn1Error('malformed', 'unexpected end-of-contents');
    if (first === 0x80) {
      if ((tag & CONSTRUCTED) === 0)
        throw new Asn1Error('malformed', 'indefinite length of a primitive value');
      return { tag, length: null, raw: start };
    }
    if (first < 0x80) return { tag, length: this.#checkBounds(first), raw: start };
    if ((first & 0x7f) > LENGTH_BYTES_MAX) throw new Asn1Error('too-large', 'invalid element length');
    const digits = this.#take(first & 0x7f);
    let length = 0;
    for (const byte of digits) length = length * 256 + byte;
    return { tag, length: this.#checkBounds(length), raw: Buffer.concat([start, digits]) };
  }

  #checkBounds(length: number): number {
    if (this.offset + length > this.#container.limit) {
      throw new Asn1Error('truncated', 'an element extends past the end of its container');
    }
    return length;
  }

  #byteAt(ahead: number): number {
    this.#checkBounds(ahead + 1);
    if (!this.#ensureAvailable(ahead + 1))
      throw new Asn1Error('truncated', 'the input ends inside an element');
    return this.#chunk[this.#position + ahead] as number;
  }

  /** Makes a few octets contiguous in the current chunk, joining chunks if needed. Returns false at the end of the input. */
  #ensureAvailable(count: number): boolean {
    while (this.#chunk.length - this.#position < count) {
      const next = this.#source.next();
      if (next.done === true) return false;
      const rest = this.#chunk.subarray(this.#position);
      this.#chunkOffset += this.#position;
      this.#position = 0;
      this.#chunk = rest.length === 0 ? next.value : Buffer.concat([rest, next.value]);
    }
    return true;
  }

  /** Copies the next `count` octets. */
  #take(count: number): Uint8Array {
    this.#checkBounds(count);
    if (count <= this.#chunk.length - this.#position) {
      this.#position += count;
      return new Uint8Array(this.#chunk.subarray(this.#position - count, this.#position));
    }
    const parts: Uint8Array[] = [];
    for (const chunk of this.#chunks(count)) parts.push(Uint8Array.prototype.slice.call(chunk));
    return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
  }

  /** Yields the next `count` octets without copying. */
  *#chunks(count: number): Generator<Uint8Array> {
    let remaining = count;
    while (remaining > 0) {
      if (!this.#ensureAvailable(1)) throw new Asn1Error('truncated', 'the input ends inside an element');
      const chunk = this.#chunk.subarray(this.#position, this.#position + remaining);
      this.#position += chunk.length;
      remaining -= chunk.length;
      yield chunk;
    }
  }
}
