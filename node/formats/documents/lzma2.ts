/** Decompresses LZMA2, a sequence of stored and LZMA chunks that 7z and xz files use. Damaged data throws. */
import type { ByteCursor } from '#domain/formats/tnef/byte-cursor.ts';
import { LzmaDecoder } from './lzma.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';

/** The first byte of an LZMA2 chunk. From `compressed` on, each range includes the effect of those below it. */
const CHUNK = {
  storedReset: 1,
  stored: 2,
  compressed: 0x80,
  newState: 0xa0,
  newProperties: 0xc0,
  reset: 0xe0,
};

interface Chunk {
  readonly kind: number;
  readonly properties: number;
  readonly sizeBytes: number;
  readonly data: Buffer;
}

function* readChunks(input: ByteCursor): Generator<Chunk> {
  let properties = 0;
  for (let kind = input.u8(); kind !== 0; kind = input.u8()) {
    const sizeBytes = input.take(2).readUInt16BE() + 1;
    if (kind <= CHUNK.stored) {
      yield { kind, properties, sizeBytes, data: input.take(sizeBytes) };
      continue;
    }
    if (kind < CHUNK.compressed) throw new UnreadableError('damaged');
    const packedBytes = input.take(2).readUInt16BE() + 1;
    if (kind >= CHUNK.newProperties) properties = input.u8();
    yield { kind, properties, sizeBytes: ((kind & 0x1f) << 16) + sizeBytes, data: input.take(packedBytes) };
  }
}

/** Leaves `input` after the end of the data. */
export function decompressLzma2(input: ByteCursor, context: ReaderContext): Buffer {
  const chunks = [...readChunks(input)];
  const totalBytes = chunks.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  context.reserveUnpackedBytes(totalBytes);
  const output = Buffer.alloc(totalBytes);
  let decoder: LzmaDecoder | undefined;
  let dictionaryStart = 0;
  let position = 0;
  for (const { kind, properties, sizeBytes, data } of chunks) {
    if (kind === CHUNK.storedReset || kind >= CHUNK.reset) dictionaryStart = position;
    if (kind >= CHUNK.newState) decoder = new LzmaDecoder(properties);
    if (kind <= CHUNK.stored) data.copy(output, position);
    else if (decoder)
      decoder.decode(
        data,
        output.subarray(dictionaryStart, position + sizeBytes),
        position - dictionaryStart,
      );
    else throw new UnreadableError('damaged');
    position += sizeBytes;
  }
  return output;
}
