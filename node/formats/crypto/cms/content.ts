/**
 * Chunked content of known size. CMS layers consume and produce it, so they can be nested without holding a whole
 * message in memory. `Octets` from domain/mail satisfies this interface.
 */
export interface Content {
  readonly sizeBytes: number;
  /** Each call yields the same octets from the start. Chunks are borrowed and must not be modified or retained. */
  chunks(): Iterable<Uint8Array>;
}

/** Collects small content into one array. */
export function toBuffer(content: Content): Buffer {
  const whole = Buffer.allocUnsafe(content.sizeBytes);
  let position = 0;
  for (const chunk of content.chunks()) {
    whole.set(chunk, position);
    position += chunk.length;
  }
  if (position !== content.sizeBytes) throw new RangeError('content is not of the size it claims');
  return whole;
}

const CACHED_BYTES_MAX = 128 * 1024;

/** Measures the content in a first pass. Small content is cached from that pass, so it is produced and encrypted only once. */
export function measuredContent(chunks: () => Iterable<Uint8Array>): Content {
  const cached: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const chunk of chunks()) {
    sizeBytes += chunk.length;
    if (sizeBytes <= CACHED_BYTES_MAX) cached.push(Buffer.from(chunk));
  }
  if (sizeBytes > CACHED_BYTES_MAX) return { sizeBytes, chunks };
  const whole = [Buffer.concat(cached)];
  return { sizeBytes, chunks: () => whole };
}
