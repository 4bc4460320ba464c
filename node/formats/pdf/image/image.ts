/** An image in a form that a PDF can embed, as produced by the JPEG, PNG and GIF readers. */

import type { PdfDictionary } from '#node/formats/pdf/write/values.ts';
import type { Orientation } from './exif-orientation.ts';

export interface PdfImage {
  /** In pixels, after applying the orientation. */
  readonly width: number;
  readonly height: number;
  readonly orientation: Orientation;
  /** The entries of the image dictionary, and the stream data. */
  readonly dictionary: PdfDictionary;
  readonly octets: Uint8Array;
  readonly deflate: boolean;
  /** One byte per pixel, with 255 for opaque. Null if nothing is transparent. */
  readonly mask: Uint8Array | null;
}

/** A 5,000 × 4,000 photo. A header can claim any size, so this is checked before allocating memory. */
const PIXELS_MAX = 20_000_000;

export const isDrawable = (width: number, height: number, pixelsMax = PIXELS_MAX): boolean =>
  width > 0 && height > 0 && width * height <= pixelsMax;
