/** Finds content that would not pass through every relay unchanged (RFC 5321 §2.3.7 and §4.5.3.1.6, RFC 8551 §3.1.3). */
import { Buffer } from 'node:buffer';
import type { Octets } from './octets.ts';
import { endOfPlainLines, endOfPrintable, LINE_OCTETS_MAX, TOP_BITS, toDataView } from './plain-lines.ts';

const LINE_WITH_CRLF_OCTETS_MAX = 1000;

export interface TransportFindings {
  readonly sizeBytes: number;
  /** Octets above 127. */
  readonly highOctets: number;
  readonly hasNul: boolean;
  /** CR without LF, or LF without CR. */
  readonly hasBareLineEnd: boolean;
  readonly hasLongLine: boolean;
  /** A line that begins with `From `: some relays put `>` before it. */
  readonly hasFromLine: boolean;
  /** White space before a line end: OpenPGP text signatures do not cover it (RFC 3156 §5). */
  readonly hasTrailingSpace: boolean;
}

const CR = 0x0d;
const LF = 0x0a;
const FROM = [0x46, 0x72, 0x6f, 0x6d, 0x20];

export function inspectForTransport(chunks: Iterable<Uint8Array>): TransportFindings {
  let sizeBytes = 0;
  let highOctets = 0;
  let hasNul = false;
  let hasBareLineEnd = false;
  let hasLongLine = false;
  let hasFromLine = false;
  let hasTrailingSpace = false;
  let column = 0;
  let fromMatched = 0;
  let last = 0;
  let beforeCr = 0;
  for (const chunk of chunks) {
    const { length } = chunk;
    const view = toDataView(chunk);
    sizeBytes += length;
    for (let i = 0; i < length; i += 1) {
      if (column === 0 && last !== CR) {
        i = endOfPlainLines(view, i, length);
        if (i === length) break;
      } else if (column >= FROM.length && last !== CR) {
        const end = endOfPrintable(view, i, length);
        if (end > i) {
          column += end - i;
          if (column > LINE_OCTETS_MAX) hasLongLine = true;
          last = chunk[end - 1]!;
          i = end;
          if (i === length) break;
        }
      }
      const octet = chunk[i]!;
      if (octet === LF) {
        if (last !== CR) hasBareLineEnd = true;
        const before = last === CR ? beforeCr : last;
        if (before === 0x20 || before === 0x09) hasTrailingSpace = true;
        column = 0;
        fromMatched = 0;
      } else {
        if (last === CR) hasBareLineEnd = true;
        if (octet === CR) beforeCr = last;
        else {
          if (octet > 0x7f) highOctets += 1;
          else if (octet === 0) hasNul = true;
          if (fromMatched === column && column < FROM.length && octet === FROM[column]) {
            fromMatched += 1;
            if (fromMatched === FROM.length) hasFromLine = true;
          }
          column += 1;
          if (column > LINE_OCTETS_MAX) hasLongLine = true;
        }
      }
      last = octet;
    }
  }
  if (last === CR) hasBareLineEnd = true;
  if (last === 0x20 || last === 0x09) hasTrailingSpace = true;
  return { sizeBytes, highOctets, hasNul, hasBareLineEnd, hasLongLine, hasFromLine, hasTrailingSpace };
}

/** 7bit data as defined by RFC 2045 §2.7: no 8-bit octets or NULs, short lines, and only CRLF line endings. */
export function isSevenBit(findings: TransportFindings): boolean {
  return findings.highOctets === 0 && !findings.hasNul && !findings.hasBareLineEnd && !findings.hasLongLine;
}

export function endsWithCrlf(octets: Octets, end: number): boolean {
  const [first, second] = octets.slice(Math.max(0, end - 2), end);
  return first === CR && second === LF;
}

/** The most bytes converted in one step, which allocates twice this size. */
const CONVERTED_BYTES_MAX = 64 * 1024;

export function* lineEndsToCrlf(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  let afterCr = false;
  for (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length; offset += CONVERTED_BYTES_MAX) {
      const part = chunk.subarray(offset, offset + CONVERTED_BYTES_MAX);
      yield withCrlf(part, afterCr);
      afterCr = part[part.length - 1] === CR;
    }
  }
  if (afterCr) yield Uint8Array.of(LF);
}

/** A CR at the end is left for the next call to complete. */
function withCrlf(chunk: Uint8Array, followsCr: boolean): Uint8Array {
  const { length } = chunk;
  const out = new Uint8Array(length * 2 + 1);
  const source = toDataView(chunk);
  const target = toDataView(out);
  let afterCr = followsCr;
  let n = 0;
  for (let offset = 0; offset < length; ) {
    for (; !afterCr && offset + 4 < length; offset += 4, n += 4) {
      const word = source.getInt32(offset, true);
      if (((word - 0x0e0e0e0e) & ~word & TOP_BITS) !== 0) break; // One of the four octets is CR or lower.
      target.setInt32(n, word, true);
    }
    const octet = source.getUint8(offset++);
    if (afterCr !== (octet === LF)) out[n++] = afterCr ? LF : CR;
    out[n++] = octet;
    afterCr = octet === CR;
  }
  return out.subarray(0, n);
}

/** Finds a line that is longer than relays accept (RFC 5322 §2.1.1). On typical mail it reads only one octet in hundreds. */
export class LongLineFinder {
  /** How many octets of the current line were in earlier chunks. */
  #carried = 0;
  #isFound = false;

  write(chunk: Uint8Array): void {
    if (this.#isFound) return;
    const octets = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    let start = -this.#carried;
    while (octets.length - start >= LINE_WITH_CRLF_OCTETS_MAX) {
      const end = octets.lastIndexOf(LF, start + LINE_WITH_CRLF_OCTETS_MAX - 1);
      this.#isFound = end < Math.max(start, 0);
      if (this.#isFound) return;
      start = end + 1;
    }
    const last = octets.lastIndexOf(LF);
    this.#carried = octets.length - (last < 0 ? start : last + 1);
  }

  /** Call it after the last chunk. */
  hasLongLine(): boolean {
    return this.#isFound || this.#carried > LINE_WITH_CRLF_OCTETS_MAX - 2;
  }
}

export function hasLongLine(chunks: Iterable<Uint8Array>): boolean {
  const finder = new LongLineFinder();
  for (const chunk of chunks) finder.write(chunk);
  return finder.hasLongLine();
}
