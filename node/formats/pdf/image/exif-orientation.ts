/** Reads how a camera was held from a JPEG's Exif segment. */
import type { Buffer } from 'node:buffer';

/**
 * The Exif orientation (Exif 2.32 §4.6.4, tag 274): 1 is as stored, 2 to 4 are mirrored or upside down, and 5 to 8 swap
 * rows and columns. Mail clients and browsers apply it but PDF readers do not, so the page must.
 */
export type Orientation = 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8;

export const isTransposed = (orientation: Orientation): boolean => orientation >= 5;

const HEADER = 'Exif\0\0';
const ORIENTATION_TAG = 0x0112;
const ENTRY_BYTES = 12;
/** Cameras write a few dozen. */
const ENTRIES_MAX = 500;

/** `segment` is the content of a JPEG APP1 segment. Returns 1 if it has no readable orientation. */
export function readExifOrientation(segment: Buffer): Orientation {
  if (segment.toString('latin1', 0, HEADER.length) !== HEADER) return 1;
  const tiff = segment.subarray(HEADER.length);
  const isLittleEndian = tiff.toString('latin1', 0, 2) === 'II';
  const readUint16 = (offset: number): number =>
    isLittleEndian ? tiff.readUInt16LE(offset) : tiff.readUInt16BE(offset);
  const readUint32 = (offset: number): number =>
    isLittleEndian ? tiff.readUInt32LE(offset) : tiff.readUInt32BE(offset);
  if (tiff.length < 8) return 1;
  const directory = readUint32(4);
  if (directory + 2 > tiff.length) return 1;
  const count = Math.min(readUint16(directory), ENTRIES_MAX);
  for (let i = 0; i < count; i += 1) {
    const entry = directory + 2 + i * ENTRY_BYTES;
    if (entry + ENTRY_BYTES > tiff.length) return 1;
    if (readUint16(entry) !== ORIENTATION_TAG) continue;
    const value = readUint16(entry + 8);
    return value >= 1 && value <= 8 ? (value as Orientation) : 1;
  }
  return 1;
}
