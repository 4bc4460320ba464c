/** Reads an xz file whose only filter is LZMA2, which is the default. Its checksums are not verified. */
import { ByteCursor } from '#domain/formats/tnef/byte-cursor.ts';
import { decompressLzma2 } from './lzma.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';

const MAGIC = '\xfd7zXZ\0';
/** The checksum of the index, and the stream footer. */
const TRAILER_BYTES = 4 + 12;

export async function readXz(bytes: Buffer, context: ReaderContext): Promise<void> {
  const input = new ByteCursor(bytes);
  const align = (): Buffer => input.take((input.remaining - bytes.length) & 3);
  const blocks: Buffer[] = [];
  while (input.remaining > 0) {
    const header = input.take(12);
    if (header.toString('latin1', 0, MAGIC.length) !== MAGIC) throw new UnreadableError('damaged');
    const checkType = header.readUInt8(7) & 0x0f;
    const checkBytes = checkType === 0 ? 0 : 2 << Math.ceil(checkType / 3);
    const earlierBlocks = blocks.length;
    for (let headerWords = input.u8(); headerWords !== 0; headerWords = input.u8()) {
      const otherFilters = input.take(headerWords * 4 + 3).readUInt8() & 3;
      if (otherFilters > 0) throw new UnreadableError('unsupported');
      blocks.push(decompressLzma2(input, context));
      align();
      input.take(checkBytes);
    }
    // The index has a count, and two sizes per block. Each number ends with a byte below 128.
    for (let remainingNumbers = 1 + 2 * (blocks.length - earlierBlocks); remainingNumbers > 0; )
      if (input.u8() < 0x80) remainingNumbers -= 1;
    align();
    input.take(TRAILER_BYTES);
    while (input.rest()[0] === 0) input.u8();
  }
  await context.readFile(Buffer.concat(blocks));
}
