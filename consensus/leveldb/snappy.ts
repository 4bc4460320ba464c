/** Snappy decompression (google/snappy, format_description.txt), for LevelDB's index blocks. Throws RangeError. */

const DECOMPRESSED_BYTES_MAX = 64 * 1024 * 1024; // Far larger than any block. Stops a corrupt length from exhausting memory.

/** Reads a LEB128 number. Returns it with the offset just past it. */
export function readVarint(bytes: Uint8Array, position: number): [number, number] {
  let value = 0;
  for (let shift = 0; shift < 49; shift += 7) {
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
    const kind = tag & 3; // 0: a literal. 1, 2 and 3: a copy with an offset of 1, 2 and 4 bytes.

    if (kind === 0) {
      const [bytes, from] = literalLength(data, position, tag >> 2);
      if (from + bytes > data.length || filled + bytes > length) throw new RangeError('snappy: literal');
      out.set(data.subarray(from, from + bytes), filled);
      filled += bytes;
      position = from + bytes;
      continue;
    }
    const width = kind === 3 ? 4 : kind;
    const bytes = kind === 1 ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
    let offset = kind === 1 ? (tag >> 5) * 256 : 0;
    for (let i = 0; i < width; i++) offset += data[position + i]! * 2 ** (8 * i);
    position += width;
    if (!(offset > 0 && offset <= filled) || filled + bytes > length) throw new RangeError('snappy: copy');
    for (let i = 0; i < bytes; i++, filled++) out[filled] = out[filled - offset]!; // Source and destination may overlap.
  }
  if (filled !== length) throw new RangeError('snappy: too short');
  return out;
}

function literalLength(bytes: Uint8Array, position: number, code: number): [number, number] {
  if (code < 60) return [code + 1, position];
  const width = code - 59;
  let length = 1;
  for (let i = 0; i < width; i++) length += bytes[position + i]! * 2 ** (8 * i);
  return [length, position + width];
}
