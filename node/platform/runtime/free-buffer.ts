/**
 * A buffer that lives through an `await` or two usually reaches V8's old generation, and then stays until about 64 MB of
 * such garbage cause a full collection. Freeing it at once saves both the memory and the collection.
 */

/** Smaller buffers may be parts of Node's shared pool. */
const FREED_BYTES_MIN = 64 * 1024;

/** Does nothing to a small buffer, or to a part of a larger one. Otherwise it and all its views are empty afterwards. */
export function freeBuffer({ buffer, length }: Uint8Array): void {
  if (length >= FREED_BYTES_MIN && buffer.byteLength === length) (buffer as ArrayBuffer).transfer(0);
}
