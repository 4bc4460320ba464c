/** Distinguishes a logo, an icon or a banner from a picture that can hold a page of text. */

const PIXELS_MAX = 512 * 512;
/** A signature's banner, such as 600 × 200, is often sent at twice its size for high-resolution screens. */
const BANNER = { heightMax: 500, ratioMin: 3, widthMax: 2000 };
/** For formats whose dimensions are not read. */
const BYTES_MAX = 16 * 1024;

export function isSmallImage(bytes: Buffer, type: string): boolean {
  const size = bytes.length < 24 ? null : readDimensions(bytes, type);
  if (size === null) return bytes.length <= BYTES_MAX;
  const [width, height] = size;
  const isBanner =
    height <= BANNER.heightMax && width <= BANNER.widthMax && width >= height * BANNER.ratioMin;
  return isBanner || width * height <= PIXELS_MAX;
}

function readDimensions(bytes: Buffer, type: string): [width: number, height: number] | null {
  if (type === 'image/png') return [bytes.readUInt32BE(16), bytes.readUInt32BE(20)];
  if (type === 'image/gif') return [bytes.readUInt16LE(6), bytes.readUInt16LE(8)];
  if (type !== 'image/jpeg') return null;
  // ITU-T T.81 §B.2.2: the frame header follows the segments with tables and metadata.
  for (let at = 2; at + 9 <= bytes.length && bytes[at] === 0xff; at += 2 + bytes.readUInt16BE(at + 2))
    if (bytes[at + 1]! >= 0xc0 && bytes[at + 1]! <= 0xc3)
      return [bytes.readUInt16BE(at + 7), bytes.readUInt16BE(at + 5)];
  return null;
}
