/** Decodes a PNG, JPEG, GIF, BMP or PNM file to shades of grey. Call it only in a confined process. */
import { decode } from 'jpeg-js';
import { isTransposed, type Orientation } from '#node/formats/pdf/image/exif-orientation.ts';
import { readGif } from '#node/formats/pdf/image/gif.ts';
import { decodePngPixels } from '#node/formats/pdf/image/png.ts';
import { readImage } from '#node/formats/pdf/image/read-image.ts';
import { type Dimensions, PIXELS_MAX, PNM_HEADER, readDimensions } from './dimensions.ts';

export interface GreyPicture extends Dimensions {
  /** One byte per pixel, row by row. 0 is black. */
  readonly pixels: Uint8Array;
}

const JPEG_MEMORY_MB = 400;
/** Outlines that are lighter than this were drawn for a dark background. */
const LIGHT_OUTLINE = 190;

/** Returns null if the format is not supported, or if the picture is damaged or too large. */
export function decodeGreyPicture(bytes: Buffer): GreyPicture | null {
  const size = readDimensions(bytes);
  if (size === null || size.width * size.height > PIXELS_MAX) return null;
  const head = bytes.toString('latin1', 0, 64);
  try {
    if (head.startsWith('\x89PNG')) return fromRgba(size, decodePngPixels(bytes));
    if (head.startsWith('\xff\xd8')) return decodeJpeg(bytes);
    if (head.startsWith('GIF8')) return decodeGif(bytes);
    if (head.startsWith('BM')) return decodeBmp(bytes, size);
    return decodePnm(bytes, head, size);
  } catch {
    return null;
  }
}

/** The luma weights of ITU-R BT.601, in 256ths. */
const toGrey = (red: number, green: number, blue: number): number =>
  (77 * red + 150 * green + 29 * blue) >> 8;

function fromRgb({ width, height }: Dimensions, samples: Uint8Array, channels: number): GreyPicture {
  const pixels = new Uint8Array(width * height);
  if (samples.length < pixels.length * channels) throw new RangeError('the picture is truncated');
  for (let to = 0, from = 0; to < pixels.length; to += 1, from += channels)
    pixels[to] = toGrey(samples[from]!, samples[from + 1]!, samples[from + 2]!);
  return { width, height, pixels };
}

function fromRgba(size: Dimensions, samples: Uint8Array): GreyPicture {
  const alpha = new Uint8Array(samples.length / 4);
  for (let offset = 0; offset < alpha.length; offset += 1) alpha[offset] = samples[offset * 4 + 3]!;
  return flatten(fromRgb(size, samples, 4), alpha);
}

/** Puts a transparent picture on white, or on black if it would not show on white. Changes its pixels in place. */
function flatten(picture: GreyPicture, alpha: Uint8Array): GreyPicture {
  const { pixels } = picture;
  let outlineSum = 0;
  let outlineCount = 0;
  for (let offset = 1; offset < pixels.length; offset += 1) {
    if (alpha[offset]! < 128 || alpha[offset - 1]! >= 128) continue;
    outlineSum += pixels[offset]!;
    outlineCount += 1;
  }
  const background = outlineSum > LIGHT_OUTLINE * outlineCount ? 0 : 255;
  for (let offset = 0; offset < pixels.length; offset += 1)
    if (alpha[offset] !== 255)
      pixels[offset] = (pixels[offset]! * alpha[offset]! + background * (255 - alpha[offset]!)) / 255;
  return picture;
}

function decodeJpeg(bytes: Buffer): GreyPicture {
  const image = decode(bytes, {
    useTArray: true,
    formatAsRGBA: false,
    maxResolutionInMP: PIXELS_MAX / 1_000_000,
    maxMemoryUsageInMB: JPEG_MEMORY_MB,
  });
  return orient(fromRgb(image, image.data, 3), readImage(bytes)?.orientation ?? 1);
}

/** Applies an Exif orientation. */
export function orient(picture: GreyPicture, orientation: Orientation): GreyPicture {
  if (orientation === 1) return picture;
  const isSwapped = isTransposed(orientation);
  const width = isSwapped ? picture.height : picture.width;
  const height = isSwapped ? picture.width : picture.height;
  const flipsX = [2, 3, 6, 7].includes(orientation);
  const flipsY = [3, 4, 7, 8].includes(orientation);
  const stepX = isSwapped ? height : 1;
  const stepY = isSwapped ? 1 : width;
  const pixels = new Uint8Array(width * height);
  for (let y = 0; y < height; y += 1) {
    const row = (flipsY ? height - 1 - y : y) * stepY;
    for (let x = 0; x < width; x += 1)
      pixels[y * width + x] = picture.pixels[row + (flipsX ? width - 1 - x : x) * stepX]!;
  }
  return { width, height, pixels };
}

/** The first frame. */
function decodeGif(bytes: Buffer): GreyPicture | null {
  const image = readGif(bytes);
  if (image === null) return null;
  const palette = (image.dictionary.ColorSpace as readonly unknown[]).at(-1) as Uint8Array;
  const shades = fromRgb({ width: Math.floor(palette.length / 3), height: 1 }, palette, 3).pixels;
  const pixels = image.octets.map((index) => shades[index] ?? 0);
  const picture = { width: image.width, height: image.height, pixels };
  return image.mask ? flatten(picture, image.mask) : picture;
}

/** The offsets of the fields in a BMP file's headers. */
const BMP = { pixelsStart: 10, infoHeader: 14, height: 22, bits: 28, compression: 30 };
const BMP_COMPRESSION = { none: 0, bitFields: 3 };

/** Uncompressed only. Rows are padded to four bytes, and stored from the bottom unless the height is negative. */
function decodeBmp(bytes: Buffer, { width, height }: Dimensions): GreyPicture | null {
  const start = bytes.readUInt32LE(BMP.pixelsStart);
  const palette = BMP.infoHeader + bytes.readUInt32LE(BMP.infoHeader);
  const bits = bytes.readUInt16LE(BMP.bits);
  const compression = bytes.readUInt32LE(BMP.compression);
  const isSupported =
    compression === BMP_COMPRESSION.none
      ? [1, 4, 8, 24, 32].includes(bits)
      : compression === BMP_COMPRESSION.bitFields && bits === 32;
  const rowBytes = Math.ceil((width * bits) / 32) * 4;
  if (!isSupported || start + rowBytes * height > bytes.length) return null;
  const isTopDown = bytes.readInt32LE(BMP.height) < 0;
  const pixels = new Uint8Array(width * height);
  for (let y = 0; y < height; y += 1) {
    const row = start + (isTopDown ? y : height - 1 - y) * rowBytes;
    for (let x = 0; x < width; x += 1) {
      let offset = row + ((x * bits) >> 3);
      if (bits <= 8)
        offset = palette + 4 * ((bytes[offset]! >> (8 - bits - ((x * bits) & 7))) & ((1 << bits) - 1));
      pixels[y * width + x] = toGrey(bytes[offset + 2]!, bytes[offset + 1]!, bytes[offset]!);
    }
  }
  return { width, height, pixels };
}

function decodePnm(bytes: Buffer, head: string, size: Dimensions): GreyPicture | null {
  const header = PNM_HEADER.exec(head)?.[0];
  if (header === undefined) return null;
  const samples = bytes.subarray(header.length);
  if (header.startsWith('P6')) return fromRgb(size, samples, 3);
  const { width, height } = size;
  const rowBytes = header.startsWith('P4') ? Math.ceil(width / 8) : width;
  if (samples.length < rowBytes * height) return null;
  if (header.startsWith('P5')) return { width, height, pixels: samples.subarray(0, width * height) };
  const pixels = new Uint8Array(width * height);
  for (let y = 0; y < height; y += 1)
    for (let x = 0; x < width; x += 1)
      pixels[y * width + x] = samples[y * rowBytes + (x >> 3)]! & (0x80 >> (x & 7)) ? 0 : 255;
  return { width, height, pixels };
}
