/** Converts the first frame of a GIF for a PDF (GIF89a §20 to §22 and appendix F). */
import { Buffer } from 'node:buffer';
import { name } from '#node/formats/pdf/write/values.ts';
import { isDrawable, type PdfImage } from './image.ts';

const CODES_MAX = 4096;
const EXTENSION_INTRODUCER = 0x21;
const IMAGE_SEPARATOR = 0x2c;
const GRAPHIC_CONTROL_LABEL = 0xf9;
const HAS_COLOUR_TABLE = 0x80;
const IS_INTERLACED = 0x40;
const HAS_TRANSPARENT_COLOUR = 0x01;
/** The header and the logical screen descriptor (§17, §18), which the global colour table follows. */
const HEADER_BYTES = 13;
const SCREEN_FLAGS_OFFSET = 10;
/** The local colour table follows it (§20). */
const IMAGE_DESCRIPTOR_BYTES = 10;
const CODE_BITS_MAX = 12;
const NO_CODE = -1;
/** Decoding takes one or two bytes per pixel. */
const PIXELS_MAX = 8_000_000;

/** Returns null for a malformed or truncated GIF. */
export function readGif(octets: Buffer): PdfImage | null {
  try {
    return readFirstFrame(octets);
  } catch (error) {
    if (error instanceof RangeError) return null; // Read past the end.
    throw error;
  }
}

function readFirstFrame(octets: Buffer): PdfImage | null {
  const tableBytes = colourTableBytes(octets.readUInt8(SCREEN_FLAGS_OFFSET));
  const colours = tableBytes > 0 ? octets.subarray(HEADER_BYTES, HEADER_BYTES + tableBytes) : null;
  let cursor = HEADER_BYTES + tableBytes;
  let transparentIndex: number | null = null;
  while (true) {
    const block = octets.readUInt8(cursor);
    if (block === EXTENSION_INTRODUCER) {
      if (
        octets.readUInt8(cursor + 1) === GRAPHIC_CONTROL_LABEL &&
        octets.readUInt8(cursor + 3) & HAS_TRANSPARENT_COLOUR
      )
        transparentIndex = octets.readUInt8(cursor + 6);
      cursor = skipSubBlocks(octets, cursor + 2);
    } else if (block === IMAGE_SEPARATOR) return readFrame(octets, cursor, colours, transparentIndex);
    else return null;
  }
}

const colourTableBytes = (flags: number): number => (flags & HAS_COLOUR_TABLE ? 3 << ((flags & 7) + 1) : 0);

function skipSubBlocks(octets: Buffer, start: number): number {
  let cursor = start;
  while (octets.readUInt8(cursor) > 0) cursor += 1 + octets.readUInt8(cursor);
  return cursor + 1;
}

function readFrame(
  octets: Buffer,
  start: number,
  globalColours: Buffer | null,
  transparentIndex: number | null,
): PdfImage | null {
  const width = octets.readUInt16LE(start + 5);
  const height = octets.readUInt16LE(start + 7);
  const flags = octets.readUInt8(start + 9);
  const tableBytes = colourTableBytes(flags);
  const cursor = start + IMAGE_DESCRIPTOR_BYTES + tableBytes;
  const colours = tableBytes > 0 ? octets.subarray(start + IMAGE_DESCRIPTOR_BYTES, cursor) : globalColours;
  if (colours === null || !isDrawable(width, height) || width * height > PIXELS_MAX) return null;
  const codeBits = octets.readUInt8(cursor);
  const end = skipSubBlocks(octets, cursor + 1);
  const data: Buffer[] = [];
  for (let i = cursor + 1; i < end - 1; i += 1 + octets[i]!)
    data.push(octets.subarray(i + 1, i + 1 + octets[i]!));
  const pixels = decodeLzw(Buffer.concat(data), codeBits, width * height);
  if (pixels === null) return null;
  const ordered = flags & IS_INTERLACED ? deinterlace(pixels, width, height) : pixels;
  return {
    width,
    height,
    orientation: 1,
    dictionary: {
      ColorSpace: [name('Indexed'), name('DeviceRGB'), Math.floor(colours.length / 3) - 1, colours],
      BitsPerComponent: 8,
    },
    octets: ordered,
    deflate: true,
    mask: transparentIndex === null ? null : ordered.map((index) => (index === transparentIndex ? 0 : 255)),
  };
}

/** Appendix F: LZW with variable-length codes. Returns null if there are fewer pixels than the header declares. */
function decodeLzw(data: Buffer, codeBits: number, count: number): Uint8Array | null {
  if (codeBits < 1 || codeBits > 8) return null;
  const clear = 1 << codeBits;
  const endOfInformation = clear + 1;
  const prefix = new Uint16Array(CODES_MAX);
  const suffix = new Uint8Array(CODES_MAX);
  const stack = new Uint8Array(CODES_MAX);
  const out = new Uint8Array(count);
  let bits = codeBits + 1;
  let next = clear + 2;
  let previous = NO_CODE;
  let first = 0;
  let written = 0;
  let bitBuffer = 0;
  let bitCount = 0;
  for (const octet of data) {
    bitBuffer |= octet << bitCount;
    bitCount += 8;
    while (bitCount >= bits && written < count) {
      const code = bitBuffer & ((1 << bits) - 1);
      bitBuffer >>>= bits;
      bitCount -= bits;
      if (code === clear) {
        bits = codeBits + 1;
        next = clear + 2;
        previous = NO_CODE;
        continue;
      }
      if (code === endOfInformation) return written === count ? out : null;
      if (code > next || (code === next && previous === NO_CODE)) return null;
      let depth = 0;
      let cursor = code;
      if (code === next) {
        stack[depth++] = first;
        cursor = previous;
      }
      while (cursor > clear && depth < CODES_MAX - 1) {
        stack[depth++] = suffix[cursor]!;
        cursor = prefix[cursor]!;
      }
      first = cursor;
      stack[depth++] = first;
      while (depth > 0 && written < count) out[written++] = stack[--depth]!;
      if (previous !== NO_CODE && next < CODES_MAX) {
        prefix[next] = previous;
        suffix[next++] = first;
        if (next === 1 << bits && bits < CODE_BITS_MAX) bits += 1;
      }
      previous = code;
    }
  }
  return written === count ? out : null;
}

/** §20e: rows 0, 8, 16 …, then 4, 12 …, then 2, 6 …, then 1, 3 … */
function deinterlace(pixels: Uint8Array, width: number, height: number): Uint8Array {
  const out = new Uint8Array(pixels.length);
  let from = 0;
  for (const [start, step] of [
    [0, 8],
    [4, 8],
    [2, 4],
    [1, 2],
  ] as const) {
    for (let row = start; row < height; row += step) {
      out.set(pixels.subarray(from, from + width), row * width);
      from += width;
    }
  }
  return out;
}
