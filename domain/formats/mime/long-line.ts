/** Whether a line has more octets than relays pass on (RFC 5322 §2.1.1). Looks at one octet in hundreds of nearly all mail. */
import { Buffer } from 'node:buffer';

const WITH_LINE_END_MAX = 1000;
const LF = 0x0a;

export function hasLongLine(pieces: Iterable<Uint8Array>): boolean {
  /** Octets of the last line that are in the pieces before. */
  let begun = 0;
  for (const piece of pieces) {
    const octets = Buffer.from(piece.buffer, piece.byteOffset, piece.length);
    let start = -begun;
    while (octets.length - start >= WITH_LINE_END_MAX) {
      const end = octets.lastIndexOf(LF, start + WITH_LINE_END_MAX - 1);
      if (end < Math.max(start, 0)) return true;
      start = end + 1;
    }
    const last = octets.lastIndexOf(LF);
    begun = octets.length - (last < 0 ? start : last + 1);
  }
  return begun > WITH_LINE_END_MAX - 2;
}
