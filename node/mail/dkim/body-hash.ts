/**
 * The SHA-256 hash of a body in `relaxed` canonical form (RFC 6376 §3.4.4), from chunks of any size.
 *
 * Base64 and most text are canonical already, and are hashed without a copy. A bare LF counts as a line
 * ending, because it will be one by the time a verifier reads it.
 */
import { createHash } from 'node:crypto';
import { endOfPlainLines, toDataView } from '#domain/formats/mime/plain-lines.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';

const TAB = 0x09;
const LF = 0x0a;
const CR = 0x0d;
const SPACE = 0x20;

/** A block that is not canonical is rewritten byte by byte. */
const BLOCK_BYTES = 16 * 1024;
/** Room for a block of bare LFs, after a space and a CR from the previous block. */
const rewritten = Buffer.allocUnsafeSlow(2 * BLOCK_BYTES + 2);
const LINE_ENDS = Buffer.alloc(1024, '\r\n');

export class RelaxedBodyHash {
  readonly #hash = createHash('sha256');
  #isEmpty = true;
  /** What follows the hashed bytes, in this order. Each counts only if content comes after it. */
  #pendingLineEnds = 0;
  #hasPendingSpace = false;
  #hasPendingCr = false;

  update(chunk: Uint8Array): void {
    const bytes = asBuffer(chunk);
    for (let start = 0; start < bytes.length;) {
      const next = bytes.subarray(start, start + BLOCK_BYTES);
      const isPending = this.#hasPendingSpace || this.#hasPendingCr;
      // A block that ends with a line leaves neither of those pending.
      const lf = isPending ? next.indexOf(LF) : next.lastIndexOf(LF);
      const block = lf === -1 ? next : next.subarray(0, lf + 1);
      this.#append(!isPending && isCanonical(block) ? block : this.#canonicalise(block));
      start += block.length;
    }
  }

  /** In base64. Call it once. */
  digest(): string {
    if (this.#hasPendingCr) this.#append(Buffer.from(this.#hasPendingSpace ? ' \r' : '\r'));
    if (!this.#isEmpty) this.#hash.update('\r\n');
    return this.#hash.digest('base64');
  }

  /** The result is valid until the next call in this thread. */
  #canonicalise(block: Buffer): Buffer {
    let hasSpace = this.#hasPendingSpace;
    let hasCr = this.#hasPendingCr;
    let length = 0;
    for (let i = 0; i < block.length; i += 1) {
      const byte = block[i]!;
      if (byte > SPACE && !hasSpace && !hasCr) {
        rewritten[length++] = byte;
        continue;
      }
      if (byte === LF) {
        rewritten[length++] = CR;
        rewritten[length++] = LF;
        hasSpace = false;
        hasCr = false;
        continue;
      }
      // A CR without LF is content.
      if (hasCr) {
        if (hasSpace) rewritten[length++] = SPACE;
        rewritten[length++] = CR;
        hasSpace = false;
      }
      hasCr = byte === CR;
      if (byte === SPACE || byte === TAB) hasSpace = true;
      else if (!hasCr) {
        if (hasSpace) rewritten[length++] = SPACE;
        rewritten[length++] = byte;
        hasSpace = false;
      }
    }
    this.#hasPendingSpace = hasSpace;
    this.#hasPendingCr = hasCr;
    return rewritten.subarray(0, length);
  }

  /** Holds back the line endings at the end, because empty lines at the end of the body are ignored. */
  #append(canonical: Buffer): void {
    let end = canonical.length;
    while (end > 0 && canonical[end - 1] === LF) end -= 2;
    if (end > 0) {
      for (let remaining = 2 * this.#pendingLineEnds; remaining > 0; remaining -= LINE_ENDS.length)
        this.#hash.update(LINE_ENDS.subarray(0, remaining));
      this.#hash.update(canonical.subarray(0, end));
      this.#pendingLineEnds = 0;
      this.#isEmpty = false;
    }
    this.#pendingLineEnds += (canonical.length - end) / 2;
  }
}

function isCanonical(block: Buffer): boolean {
  if (block.at(-1) === CR || block.includes(TAB) || hasBareLf(block)) return false;
  return !block.includes(SPACE) || !/ (?:[ \r]|$)/.test(block.toString('latin1'));
}

/** An LF at the very start counts as bare. */
export function hasBareLf(bytes: Buffer): boolean {
  const view = toDataView(bytes);
  let lf = bytes.indexOf(LF);
  while (lf !== -1 && bytes[lf - 1] === CR)
    lf = bytes.indexOf(LF, endOfPlainLines(view, lf + 1, bytes.length));
  return lf !== -1;
}
