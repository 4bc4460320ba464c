/** Finds a line that is longer than relays accept (RFC 5322 §2.1.1). On typical mail it reads only one octet in hundreds. */
import { Buffer } from 'node:buffer';

const LF = 0x0a;
const LINE_WITH_CRLF_OCTETS_MAX = 1000;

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
