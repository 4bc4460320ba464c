/**
 * Random access to the bytes of a message or part, regardless of where they are stored.
 *
 * A small message is a single buffer. A large one stays encrypted on disk and is read range by range, so no stage needs
 * all of it in memory. Ranges are half-open. Reads are synchronous, because the pipeline runs in its own worker threads
 * and the bytes come from the page cache.
 */
import { concatChunks, totalByteLength } from './text.ts';

export interface Octets {
  readonly sizeBytes: number;
  /** The bytes [start, end) as one array, for small ranges (headers, signatures). May alias the source; do not modify it. */
  slice(start: number, end: number): Uint8Array;
  /** The bytes [start, end) in chunks of any size. Chunks may alias the source; do not modify or retain them. */
  chunks(start?: number, end?: number): Iterable<Uint8Array>;
}

/** Wraps an in-memory array. */
export function toOctets(bytes: Uint8Array): Octets {
  return {
    sizeBytes: bytes.length,
    slice: (start, end) => bytes.subarray(start, end),
    *chunks(start = 0, end = bytes.length) {
      if (end > start) yield bytes.subarray(start, end);
    },
  };
}

/** A view of [start, end), with offsets relative to `start`. */
export function sliceOctets(octets: Octets, start: number, end: number): Octets {
  return {
    sizeBytes: end - start,
    slice: (from, to) => octets.slice(start + from, start + to),
    chunks: (from = 0, to = end - start) => octets.chunks(start + from, start + to),
  };
}

/** Concatenates without copying. */
export function joinOctets(parts: readonly Octets[]): Octets {
  const sizeBytes = parts.reduce((sum, part) => sum + part.sizeBytes, 0);
  function* chunks(start = 0, end = sizeBytes): Iterable<Uint8Array> {
    let base = 0;
    for (const part of parts) {
      const from = Math.max(start - base, 0);
      const to = Math.min(end - base, part.sizeBytes);
      if (from < to) yield* part.chunks(from, to);
      base += part.sizeBytes;
    }
  }
  return {
    sizeBytes,
    chunks,
    slice(start, end) {
      const result = new Uint8Array(end - start);
      let offset = 0;
      for (const chunk of chunks(start, end)) {
        result.set(chunk, offset);
        offset += chunk.length;
      }
      return result;
    },
  };
}

/**
 * Octets that are regenerated on every read, so that large files can stay in their most compact form. `generate` must
 * produce the same bytes each time.
 */
export function replayableOctets(generate: () => Iterable<Uint8Array>): Octets {
  const sizeBytes = totalByteLength(generate());
  function* chunks(start = 0, end = sizeBytes): Iterable<Uint8Array> {
    let offset = 0;
    for (const chunk of generate()) {
      if (offset >= end) return;
      const from = Math.max(start - offset, 0);
      const to = Math.min(end - offset, chunk.length);
      if (from < to) yield chunk.subarray(from, to);
      offset += chunk.length;
    }
  }
  return { sizeBytes, chunks, slice: (start, end) => concatChunks(chunks(start, end)) };
}
