/** Reads an xz file whose only filter is LZMA2, which is the default. */
import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { ByteCursor } from '#domain/formats/tnef/byte-cursor.ts';
import { decompressLzma2 } from './lzma2.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';

const MAGIC = '\xfd7zXZ\0';
/** The checksum of the index, and the stream footer. */
const TRAILER_BYTES = 4 + 12;

/** CRC-64 of ECMA-182, lowest bit first. Each entry is two 32-bit halves, the low one first. */
const CRC64_TABLE = Int32Array.from({ length: 512 }, (_, index) => {
  let crc = BigInt(index >> 1);
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >> 1n) ^ (crc & 1n ? 0xc96c5795d7870f42n : 0n);
  return Number(BigInt.asIntN(32, index % 2 === 0 ? crc : crc >> 32n));
});

function crc64(bytes: Buffer): Buffer {
  let low = -1;
  let high = -1;
  for (let offset = 0; offset < bytes.length; offset += 1) {
    const entry = 2 * ((low ^ bytes[offset]!) & 0xff);
    low = ((low >>> 8) | (high << 24)) ^ CRC64_TABLE[entry]!;
    high = (high >>> 8) ^ CRC64_TABLE[entry + 1]!;
  }
  return toLittleEndian(~low, ~high);
}

function toLittleEndian(...words: number[]): Buffer {
  const bytes = Buffer.alloc(4 * words.length);
  for (const [index, word] of words.entries()) bytes.writeUInt32LE(word >>> 0, 4 * index);
  return bytes;
}

/** The checksum of a block as it is stored, by the ID in the stream header. */
const CHECKS: Readonly<Record<number, (block: Buffer) => Buffer>> = {
  0: () => Buffer.alloc(0),
  1: (block) => toLittleEndian(crc32(block)),
  4: crc64,
  10: (block) => hash('sha256', block, 'buffer'),
};

/** The size of the checksum by its ID, which is also defined for reserved IDs. */
const CHECK_BYTES: readonly number[] = [0, 4, 4, 4, 8, 8, 8, 16, 16, 16, 32, 32, 32, 64, 64, 64];

/** A file may consist of several streams. */
export async function readXz(bytes: Buffer, context: ReaderContext): Promise<void> {
  const input = new ByteCursor(bytes);
  const skipPadding = (): Buffer => input.take((input.remaining - bytes.length) & 3);
  const blocks: Buffer[] = [];
  while (input.remaining > 0) {
    const checkId = readStreamHeader(input, context);
    const check = CHECKS[checkId];
    if (!check) context.reportUnreadable('unsupported');
    const earlierBlocks = blocks.length;
    for (let headerWords = input.u8(); headerWords !== 0; headerWords = input.u8()) {
      const otherFilters = input.take(headerWords * 4 + 3).readUInt8() & 3;
      if (otherFilters > 0) throw new UnreadableError('unsupported');
      const block = decompressLzma2(input, context);
      skipPadding();
      const checksum = input.take(CHECK_BYTES[checkId & 0x0f]!);
      if (check && !check(block).equals(checksum)) context.reportUnreadable('damaged');
      blocks.push(block);
    }
    skipIndex(input, blocks.length - earlierBlocks);
    skipPadding();
    input.take(TRAILER_BYTES);
    while (input.rest()[0] === 0) input.u8();
  }
  await context.readFile(Buffer.concat(blocks));
}

/** Returns the ID of the stream's checksum. */
function readStreamHeader(input: ByteCursor, context: ReaderContext): number {
  const header = input.take(12);
  if (header.toString('latin1', 0, MAGIC.length) !== MAGIC) throw new UnreadableError('damaged');
  if (crc32(header.subarray(6, 8)) !== header.readUInt32LE(8)) context.reportUnreadable('damaged');
  return header.readUInt8(7);
}

/** The index has a count, and two sizes per block. Each number ends with a byte below 128. */
function skipIndex(input: ByteCursor, blockCount: number): void {
  for (let remainingNumbers = 1 + 2 * blockCount; remainingNumbers > 0;)
    if (input.u8() < 0x80) remainingNumbers -= 1;
}
