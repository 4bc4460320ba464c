/** Reads the size of a picture from its header. It decodes nothing, so it is safe in any process. */

/** In pixels. */
export interface Dimensions {
  readonly width: number;
  readonly height: number;
}

/** Pictures with more pixels are not decoded. A phone's photo has 12 million, and a page at 400 dpi 15.5 million. */
export const PIXELS_MAX = 16_000_000;

export const PNM_HEADER = /^P(?:(4)\s+(\d+)\s+(\d+)|([56])\s+(\d+)\s+(\d+)\s+255)\s/;
const HEAD_BYTES = 64;
const JPEG = { markerPrefix: 0xff, firstFrameMarker: 0xc0, lastFrameMarker: 0xc3 };
const TIFF = { littleEndianMark: 0x49, entryBytes: 12, widthTag: 256, heightTag: 257, short: 3 };

export const countPixels = (size: Dimensions | null): number =>
  size === null ? 0 : size.width * size.height;

/** Returns null for other formats, such as drawings, and for a header that is cut off. */
export function readDimensions(bytes: Buffer): Dimensions | null {
  try {
    const dimensions = readHeader(bytes);
    return dimensions !== null && dimensions.width > 0 && dimensions.height > 0 ? dimensions : null;
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

function readHeader(bytes: Buffer): Dimensions | null {
  const head = bytes.toString('latin1', 0, HEAD_BYTES);
  if (head.startsWith('\x89PNG')) return { width: bytes.readUInt32BE(16), height: bytes.readUInt32BE(20) };
  if (head.startsWith('GIF8')) return { width: bytes.readUInt16LE(6), height: bytes.readUInt16LE(8) };
  if (head.startsWith('BM')) return { width: bytes.readInt32LE(18), height: Math.abs(bytes.readInt32LE(22)) };
  if (head.startsWith('\xff\xd8')) return readJpegHeader(bytes);
  if (head.startsWith('WEBP', 8)) return readWebpHeader(bytes, head.slice(12, 16));
  if (/^(?:II\*\0|MM\0\*)/.test(head)) return readTiffHeader(bytes);
  const [, width, height] = PNM_HEADER.exec(head)?.slice(1).filter(Boolean) ?? [];
  return width === undefined ? null : { width: Number(width), height: Number(height) };
}

/** ITU-T T.81 §B.2.2: the frame header follows the segments with tables and metadata. */
function readJpegHeader(bytes: Buffer): Dimensions | null {
  for (let offset = 2; bytes[offset] === JPEG.markerPrefix; offset += 2 + bytes.readUInt16BE(offset + 2)) {
    const marker = bytes[offset + 1]!;
    if (marker >= JPEG.firstFrameMarker && marker <= JPEG.lastFrameMarker)
      return { width: bytes.readUInt16BE(offset + 7), height: bytes.readUInt16BE(offset + 5) };
  }
  return null;
}

/** RFC 9649 §2.5 to §2.7. */
function readWebpHeader(bytes: Buffer, chunk: string): Dimensions {
  if (chunk === 'VP8X') return { width: bytes.readUIntLE(24, 3) + 1, height: bytes.readUIntLE(27, 3) + 1 };
  if (chunk === 'VP8 ')
    return { width: bytes.readUInt16LE(26) & 0x3fff, height: bytes.readUInt16LE(28) & 0x3fff };
  const bits = bytes.readUInt32LE(21);
  return { width: (bits & 0x3fff) + 1, height: ((bits >> 14) & 0x3fff) + 1 };
}

/** TIFF 6.0 §2: the first directory. A size is a SHORT or a LONG. */
function readTiffHeader(bytes: Buffer): Dimensions {
  const read = (offset: number, size: number): number =>
    bytes[0] === TIFF.littleEndianMark ? bytes.readUIntLE(offset, size) : bytes.readUIntBE(offset, size);
  const directory = read(4, 4);
  const tags = new Map<number, number>();
  for (let entry = 0; entry < read(directory, 2); entry += 1) {
    const offset = directory + 2 + entry * TIFF.entryBytes;
    const valueBytes = read(offset + 2, 2) === TIFF.short ? 2 : 4;
    tags.set(read(offset, 2), read(offset + 8, valueBytes));
  }
  return { width: tags.get(TIFF.widthTag) ?? 0, height: tags.get(TIFF.heightTag) ?? 0 };
}
