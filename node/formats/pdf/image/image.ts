/**
 * A picture as a PDF can hold it; made by the readers of JPEG, PNG and GIF beside this file.
 */

import type { Buffer } from 'node:buffer';
import type { PdfDictionary } from '#node/formats/pdf/write/values.ts';

export interface PdfImage {
  /** In pixels, as it is seen. */
  readonly width: number;
  readonly height: number;
  /** How its octets have to be turned for that. */
  readonly orientation: Orientation;
  /** Entries of the image's dictionary, and its octets as they are written. */
  readonly dictionary: PdfDictionary;
  readonly octets: Uint8Array;
  readonly deflate: boolean;
  /** One octet a pixel, 255 opaque; null when nothing is transparent. */
  readonly mask: Uint8Array | null;
}

/** Five thousand by four thousand: a camera's. A header may claim anything; memory is only taken below this. */
const PIXELS_MAX = 20_000_000;

export const isDrawable = (width: number, height: number): boolean =>
  width > 0 && height > 0 && width * height <= PIXELS_MAX;

// How a photograph is to be turned: a camera stores what its sensor saw and says which side was up (Exif 2.32 §4.6.4,
// tag 274). Mail programs and browsers obey it; a PDF reader does not, so the page has to.

/** 1 as it is stored; 2 to 4 mirrored or upside down; from 5 on rows are columns. */
export type Orientation = 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8;

export const isOnItsSide = (orientation: Orientation): boolean => orientation >= 5;

const HEADER = 'Exif\0\0';
const ORIENTATION = 0x0112;
const ENTRY_BYTES = 12;
/** Cameras write some dozens. */
const ENTRIES_MAX = 500;

/** `segment` is the content of an APP1 segment of a JPEG; 1 for one that says nothing readable. */
export function exifOrientation(segment: Buffer): Orientation {
  if (segment.toString('latin1', 0, HEADER.length) !== HEADER) return 1;
  const tiff = segment.subarray(HEADER.length);
  const isLittle = tiff.toString('latin1', 0, 2) === 'II';
  const short = (at: number): number => (isLittle ? tiff.readUInt16LE(at) : tiff.readUInt16BE(at));
  const long = (at: number): number => (isLittle ? tiff.readUInt32LE(at) : tiff.readUInt32BE(at));
  if (tiff.length < 8) return 1;
  const directory = long(4);
  if (directory + 2 > tiff.length) return 1;
  const count = Math.min(short(directory), ENTRIES_MAX);
  for (let i = 0; i < count; i += 1) {
    const entry = directory + 2 + i * ENTRY_BYTES;
    if (entry + ENTRY_BYTES > tiff.length) return 1;
    if (short(entry) !== ORIENTATION) continue;
    const value = short(entry + 8);
    return value >= 1 && value <= 8 ? (value as Orientation) : 1;
  }
  return 1;
}
