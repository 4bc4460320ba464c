/** Reads a bzip2 file, which may consist of several streams. */
import { type ReaderContext, UnreadableError } from './reader-context.ts';

const STREAM_MAGIC = 0x42_5a_68;
const BLOCK_MAGIC = 0x31_41_59_26_53_59;
const END_MAGIC = 0x17_72_45_38_50_90;
const BLOCK_BYTES_MAX = 900_000;
const SYMBOLS_PER_SELECTOR = 50;
const CODE_BITS_MAX = 20;

/** CRC-32 with the highest bit first, unlike that of zlib. */
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 24;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc << 1) ^ (crc < 0 ? 0x04_c1_1d_b7 : 0);
  return crc;
});

function computeChecksum(bytes: Buffer): number {
  let crc = -1;
  for (let position = 0; position < bytes.length; position += 1)
    crc = (crc << 8) ^ CRC_TABLE[(crc >>> 24) ^ bytes[position]!]!;
  return ~crc >>> 0;
}

class BitReader {
  readonly #bytes: Buffer;
  #position = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#position >= this.#bytes.length * 8;
  }

  readBit(): number {
    const position = this.#position++;
    return (this.#bytes.readUInt8(position >>> 3) >> (7 - (position & 7))) & 1;
  }

  readBits(bits: number): number {
    let value = 0;
    for (let i = 0; i < bits; i += 1) value = value * 2 + this.readBit();
    return value;
  }

  align(): void {
    this.#position += -this.#position & 7;
  }
}

export async function readBzip2(bytes: Buffer, context: ReaderContext): Promise<void> {
  const input = new BitReader(bytes);
  const blocks: Buffer[] = [];
  while (!input.isAtEnd) {
    if (input.readBits(24) !== STREAM_MAGIC) throw new UnreadableError('damaged');
    input.readBits(8); // The block size.
    let streamChecksum = 0;
    for (let magic = input.readBits(48); magic !== END_MAGIC; magic = input.readBits(48)) {
      const checksum = input.readBits(32);
      const isRandomised = input.readBit() === 1;
      if (magic !== BLOCK_MAGIC || isRandomised) throw new UnreadableError('damaged');
      const origin = input.readBits(24);
      const block = expandRuns(inverseBwt(readBlock(input), origin), context);
      if (computeChecksum(block) !== checksum) context.reportUnreadable('damaged');
      blocks.push(block);
      streamChecksum = (((streamChecksum << 1) | (streamChecksum >>> 31)) ^ checksum) >>> 0;
    }
    if (input.readBits(32) !== streamChecksum) context.reportUnreadable('damaged');
    input.align();
  }
  await context.readFile(Buffer.concat(blocks));
}

function moveToFront(list: Uint8Array, index: number): number {
  const value = list[index];
  if (value === undefined) throw new UnreadableError('damaged');
  list.copyWithin(1, 0, index);
  list[0] = value;
  return value;
}

/** A canonical Huffman code: the symbols by the length of their code words. */
type HuffmanCode = readonly (readonly number[])[];

function readCode(input: BitReader, symbolCount: number): HuffmanCode {
  const code = Array.from({ length: CODE_BITS_MAX }, (): number[] => []);
  let length = input.readBits(5);
  for (let symbol = 0; symbol < symbolCount; symbol += 1) {
    while (input.readBit()) length += input.readBit() ? -1 : 1;
    if (length < 1 || length > CODE_BITS_MAX) throw new UnreadableError('damaged');
    code[length - 1]!.push(symbol);
  }
  return code;
}

function readSymbol(input: BitReader, code: HuffmanCode): number {
  let index = 0;
  for (const symbols of code) {
    index = index * 2 + input.readBit();
    if (index < symbols.length) return symbols[index]!;
    index -= symbols.length;
  }
  throw new UnreadableError('damaged');
}

/** Undoes the Huffman and move-to-front coding. */
function readBlock(input: BitReader): Buffer {
  const readSetBits = (): number[] => [...Array(16).keys()].filter(() => input.readBit() === 1);
  const alphabet = Uint8Array.from(
    readSetBits().flatMap((high) => readSetBits().map((low) => high * 16 + low)),
  );
  const codeOrder = Uint8Array.from(Array(input.readBits(3)).keys());
  const selectors = Array.from({ length: input.readBits(15) }, () => {
    let index = 0;
    while (input.readBit()) index += 1;
    return moveToFront(codeOrder, index);
  });
  const codes = Array.from(codeOrder, () => readCode(input, alphabet.length + 2));
  const block = Buffer.alloc(BLOCK_BYTES_MAX);
  let size = 0;
  let runWeight = 1;
  for (const selector of selectors)
    for (let i = 0; i < SYMBOLS_PER_SELECTOR && size <= BLOCK_BYTES_MAX; i += 1) {
      const symbol = readSymbol(input, codes[selector]!);
      if (symbol === alphabet.length + 1) return block.subarray(0, size);
      if (symbol > 1) {
        block[size++] = moveToFront(alphabet, symbol - 1);
        runWeight = 1;
        continue;
      }
      // The first two symbols are the digits of a run's length.
      const end = size + (symbol + 1) * runWeight;
      block.fill(alphabet[0]!, size, end);
      size = end;
      runWeight *= 2;
    }
  throw new UnreadableError('damaged');
}

/** Undoes the Burrows-Wheeler transform. */
function inverseBwt(block: Buffer, origin: number): Buffer {
  if (origin >= block.length) throw new UnreadableError('damaged');
  const starts = new Uint32Array(257);
  for (const byte of block) starts[byte + 1]! += 1;
  for (let byte = 1; byte < 256; byte += 1) starts[byte]! += starts[byte - 1]!;
  const next = new Uint32Array(block.length);
  for (let i = 0; i < block.length; i += 1) next[starts[block[i]!]!++] = i;
  const output = Buffer.alloc(block.length);
  for (let i = 0, position = next[origin]!; i < block.length; i += 1, position = next[position]!)
    output[i] = block[position]!;
  return output;
}

/** Undoes the run-length encoding, in which four equal bytes are followed by a repeat count. */
function expandRuns(block: Buffer, context: ReaderContext): Buffer {
  const chunks: Buffer[] = [];
  let start = 0;
  for (let position = 0, run = 0; position < block.length; position += 1) {
    if (run < 4) {
      run = run > 0 && block[position] === block[position - 1] ? run + 1 : 1;
      continue;
    }
    chunks.push(
      block.subarray(start, position),
      Buffer.allocUnsafe(block[position]!).fill(block[position - 1]!),
    );
    start = position + 1;
    run = 0;
  }
  const output = Buffer.concat([...chunks, block.subarray(start)]);
  context.reserveUnpackedBytes(output.length);
  return output;
}
