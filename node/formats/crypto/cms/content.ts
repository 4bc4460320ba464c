/**
 * Chunked content of known size. CMS layers consume and produce it, so they can be nested without holding a whole
 * message in memory. `Octets` from domain/formats/mime satisfies this interface.
 */
export interface Content {
  readonly sizeBytes: number;
  /** Each call yields the same octets from the start. Chunks are borrowed and must not be modified or retained. */
  chunks(): Iterable<Uint8Array>;
}

/** Collects small content into one array. */
export function toBuffer(content: Content): Buffer {
  const buffer = Buffer.allocUnsafe(content.sizeBytes);
  let position = 0;
  for (const chunk of content.chunks()) {
    buffer.set(chunk, position);
    position += chunk.length;
  }
  if (position !== content.sizeBytes) throw new RangeError('content does not match its declared size');
  return buffer;
}

const CACHED_BYTES_MAX = 128 * 1024;

/** Small content is produced once and kept as one chunk. Large content is produced again for each pass. */
export function createSizedContent(chunks: () => Iterable<Uint8Array>, sizeBytes: number): Content {
  const content = { sizeBytes, chunks };
  if (sizeBytes > CACHED_BYTES_MAX) return content;
  const cachedChunks = [toBuffer(content)];
  return { sizeBytes, chunks: () => cachedChunks };
}
