/** Converts an image for a PDF, detecting its format from the content rather than the declared type. */
import type { Buffer } from 'node:buffer';
import { readGif } from './gif.ts';
import type { PdfImage } from './image.ts';
import { readJpeg } from './jpeg.ts';
import { readPng } from './png.ts';

const PNG_SIGNATURE = '\x89PNG\r\n\x1a\n';

/** Returns null for an unsupported or damaged image. */
export function readImage(octets: Buffer): PdfImage | null {
  if (octets.length < 16) return null;
  const start = octets.toString('latin1', 0, 8);
  if (start === PNG_SIGNATURE) return readPng(octets);
  if (start.startsWith('\xff\xd8\xff')) return readJpeg(octets);
  return /^GIF8[79]a/.test(start) ? readGif(octets) : null;
}
