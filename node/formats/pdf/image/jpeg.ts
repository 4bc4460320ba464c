/** Embeds a JPEG unchanged (ISO 32000-2 §7.4.8). Only its frame header (ITU-T T.81 §B.2.2) and orientation are read. */
import type { Buffer } from 'node:buffer';
import { name } from '#node/formats/pdf/write/values.ts';
import { isTransposed, type Orientation, readExifOrientation } from './exif-orientation.ts';
import { isDrawable, type PdfImage } from './image.ts';

/** Phones take photos of up to 50 megapixels. A JPEG is not decoded here. */
const JPEG_PIXELS_MAX = 52_000_000;

/** JPEG markers (ITU-T T.81 table B.1). Those from SOF0 to SOF15 start a frame, except for DHT and DAC. */
const MARKER = {
  SOF0: 0xc0,
  SOF2: 0xc2,
  DHT: 0xc4,
  DAC: 0xcc,
  SOF15: 0xcf,
  EOI: 0xd9,
  SOS: 0xda,
  APP1: 0xe1,
  APP14: 0xee,
} as const;

/** By a JPEG's number of components. */
const COLOUR_SPACES: Readonly<Record<number, string>> = { 1: 'DeviceGray', 3: 'DeviceRGB', 4: 'DeviceCMYK' };

/** What the segments before the frame header say about the picture. */
interface JpegMetadata {
  readonly orientation: Orientation;
  /** Adobe writes CMYK inverted. */
  readonly isInverted: boolean;
}

/** Returns null if a PDF reader could not draw it. */
export function readJpeg(octets: Buffer): PdfImage | null {
  let offset = 2;
  let orientation: Orientation = 1;
  let isInverted = false;
  while (offset + 9 < octets.length) {
    if (octets[offset] !== 0xff) return null;
    const marker = octets[offset + 1]!;
    if (marker === 0xff) {
      offset += 1;
      continue;
    }
    const sizeBytes = octets.readUInt16BE(offset + 2);
    if (marker === MARKER.APP14 && octets.toString('latin1', offset + 4, offset + 9) === 'Adobe')
      isInverted = true;
    if (marker === MARKER.APP1 && orientation === 1)
      orientation = readExifOrientation(octets.subarray(offset + 4, offset + 2 + sizeBytes));
    // Baseline, extended and progressive frames. No reader supports lossless or arithmetic coding.
    if (marker >= MARKER.SOF0 && marker <= MARKER.SOF2)
      return readJpegFrame(octets, offset + 4, { orientation, isInverted });
    const isScanOrEnd = marker === MARKER.SOS || marker === MARKER.EOI;
    const isUnsupportedFrame =
      marker > MARKER.SOF2 && marker <= MARKER.SOF15 && marker !== MARKER.DHT && marker !== MARKER.DAC;
    if (isScanOrEnd || isUnsupportedFrame) return null;
    offset += 2 + Math.max(2, sizeBytes);
  }
  return null;
}

function readJpegFrame(
  octets: Buffer,
  offset: number,
  { orientation, isInverted }: JpegMetadata,
): PdfImage | null {
  const height = octets.readUInt16BE(offset + 1);
  const width = octets.readUInt16BE(offset + 3);
  const colour = COLOUR_SPACES[octets[offset + 5] ?? 0];
  if (octets[offset] !== 8 || colour === undefined || !isDrawable(width, height, JPEG_PIXELS_MAX))
    return null;
  const isCmyk = colour === 'DeviceCMYK';
  const [displayWidth, displayHeight] = isTransposed(orientation) ? [height, width] : [width, height];
  return {
    width: displayWidth,
    height: displayHeight,
    orientation,
    dictionary: {
      ColorSpace: name(colour),
      BitsPerComponent: 8,
      Filter: name('DCTDecode'),
      Decode: isCmyk && isInverted ? [1, 0, 1, 0, 1, 0, 1, 0] : undefined,
    },
    octets,
    deflate: false,
    mask: null,
  };
}
