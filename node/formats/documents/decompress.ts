/** Decompression that counts against the limit on unpacked bytes. */
import type { ZlibOptions } from 'node:zlib';
import { type ReaderContext, UnreadableError } from './reader-context.ts';

/** Decompresses data of an unknown size, within the limit. */
export function decompressWithinLimit(
  decompress: (bytes: Buffer, options: ZlibOptions) => Buffer,
  bytes: Buffer,
  context: ReaderContext,
): Buffer {
  try {
    const content = decompress(bytes, { maxOutputLength: Math.max(1, context.unpackedBytesLeft()) });
    context.reserveUnpackedBytes(content.length);
    return content;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_BUFFER_TOO_LARGE') throw error;
    context.reserveUnpackedBytes(context.unpackedBytesLeft()); // Use up the budget, so that another bomb costs no more time.
    throw new UnreadableError('too-large');
  }
}
