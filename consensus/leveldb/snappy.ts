/** Snappy decompression (google/snappy, format_description.txt), for LevelDB's index blocks. Throws RangeError. */

const DECOMPRESSED_BYTES_MAX = 64 * 1024 * 1024; // Far larger than any block. Stops a corrupt length from exhausting memory.

const VARINT_BITS_MAX = 49; // Seven bytes, which fit a number exactly.

// The kinds of element, in the low two bits of its tag. Kind 2 is a copy with a two-byte offset.
const LITERAL = 0;
const COPY_1_BYTE_OFFSET = 1;
const COPY_4_BYTE_OFFSET = 3;

/** From this code on, a literal's length follows the tag, in one to four bytes. */
const LONG_LITERAL_CODE = 60;

/** Reads a LEB128 number. Returns it with the offset just past it. */
export function readVarint(bytes: Uint8Array, position: number): [number, number] {
  let value = 0;
  for (let shift = 0; shift < VARINT_BITS_MAX; shift += 7) {
    const byte = bytes[position++];
    if (byte === undefined) break;
    value += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) return [value, position];
  }
  throw new RangeError('unterminated varint');
}

export function uncompressSnappy(data: Uint8Array): Uint8Array {
  let [length, position] = readVarint(data, 0);
  if (length > DECOMPRESSED_BYTES_MAX) throw new RangeError('snappy: too long');
  const out = new Uint8Array(length);
  let filled = 0;
  while (position < data.length) {
    const tag = data[position++]!;
    const kind = tag & 3;
    if (kind === LITERAL) {
      const [bytes, from] = literalLength(data, position, tag >> 2);
      if (from + bytes > data.length || filled + bytes > length) throw new RangeError('snappy: literal');
      out.set(data.subarray(from, from + bytes), filled);
      filled += bytes;
      position = from + bytes;
      continue;
    }
    const width = kind === COPY_4_BYTE_OFFSET ? 4 : kind;
    // With a one-byte offset, the tag has three bits of the length (from 4) and the offset's three high bits.
    const bytes = kind === COPY_1_BYTE_OFFSET ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
    let offset = kind === COPY_1_BYTE_OFFSET ? (tag >> 5) * 256 : 0;
    for (let i = 0; i < width; i++) offset += data[position + i]! * 2 ** (8 * i);
    position += width;
    if (!(offset > 0 && offset <= filled) || filled + bytes > length) throw new RangeError('snappy: copy');
    for (let i = 0; i < bytes; i++, filled++) out[filled] = out[filled - offset]!; // Source and destination may overlap.
  }
  if (filled !== length) throw new RangeError('snappy: too short');
  return out;
}

function literalLength(bytes: Uint8Array, position: number, code: number): [number, number] {
  if (code < LONG_LITERAL_CODE) return [code + 1, position];
  const width = code - LONG_LITERAL_CODE + 1;
  let length = 1;
  for (let i = 0; i < width; i++) length += bytes[position + i]! * 2 ** (8 * i);
  return [length, position + width];
}
