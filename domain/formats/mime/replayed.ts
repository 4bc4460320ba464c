/** Octets that are made anew each time they are read: large files stay in the form that takes the least memory. */
import type { Octets } from './octets.ts';
import { gather, sizeOf } from './text.ts';

/** `pieces` must give the same octets each time. */
export function replayed(pieces: () => Iterable<Uint8Array>): Octets {
  const sizeBytes = sizeOf(pieces());
  function* chunks(start = 0, end = sizeBytes): Iterable<Uint8Array> {
    let at = 0;
    for (const piece of pieces()) {
      if (at >= end) return;
      const from = Math.max(start - at, 0);
      const to = Math.min(end - at, piece.length);
      if (from < to) yield piece.subarray(from, to);
      at += piece.length;
    }
  }
  return { sizeBytes, chunks, slice: (start, end) => gather(chunks(start, end)) };
}
