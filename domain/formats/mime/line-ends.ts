/** Checks for CRLF line ends, and converts bare CR and LF to them (RFC 5321 §2.3.8). */
import type { Octets } from './octets.ts';
import { TOP_BITS, toDataView } from './plain-lines.ts';

const CR = 0x0d;
const LF = 0x0a;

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
  for (let offset = 0; offset < length;) {
    // Fast path: copy four ordinary octets at a time.
    for (; !afterCr && offset + 4 < length; offset += 4, n += 4) {
      const word = source.getInt32(offset, true);
      if (((word - 0x0e0e0e0e) & ~word & TOP_BITS) !== 0) break; // One of the four octets is CR or lower.
      target.setInt32(n, word, true);
    }
    const octet = source.getUint8(offset++);
    // Complete a CR that no LF follows, or an LF that no CR precedes.
    if (afterCr !== (octet === LF)) out[n++] = afterCr ? LF : CR;
    out[n++] = octet;
    afterCr = octet === CR;
  }
  return out.subarray(0, n);
}
