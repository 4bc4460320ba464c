/** Whether a copy is small enough to wait in the header of another one in the queue; it can be read once more either way. */
import type { LeavingCopy } from '#node/mail/dkim/leaving-copy.ts';

const BYTES_MAX = 1024 * 1024; // Each attempt to send the other one reads it.

export function smallCopy(copy: LeavingCopy): { readonly isSmall: boolean; readonly copy: LeavingCopy } {
  const pieces = copy.pieces[Symbol.iterator]();
  const held: Uint8Array[] = [];
  for (let bytes = 0; bytes <= BYTES_MAX; ) {
    const next = pieces.next();
    if (next.done) return { isSmall: true, copy: { ...copy, pieces: held } };
    held.push(Uint8Array.prototype.slice.call(next.value));
    bytes += next.value.length;
  }
  return { isSmall: false, copy: { ...copy, pieces: allOf(held, pieces) } };
}

function* allOf(held: readonly Uint8Array[], rest: Iterator<Uint8Array>): Generator<Uint8Array> {
  yield* held;
  for (let next = rest.next(); !next.done; next = rest.next()) yield next.value;
}
