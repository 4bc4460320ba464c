/**
 * Looks for inline images (ISO 32000-2, 8.9.7) in the streams of a PDF, without parsing it. Until PDF.js decodes a page's
 * pictures, it does not tell an inline image from a stored one.
 */
import { constants, inflateSync } from 'node:zlib';

const STREAM_START = />>\s{0,8}stream\r?\n/g;
const INLINE_IMAGE = /\bBI\s*[/%]/;
const NOT_PAGE_CONTENT = /\/Subtype\s{0,8}\/Image|\/Type\s{0,8}\/(?:XRef|ObjStm|EmbeddedFile)/;
const INFLATED_BYTES_MAX = 100_000_000;

/** Also true if a stream cannot be searched. */
export function mayHaveInlinePictures(pdf: Buffer): boolean {
  const text = pdf.toString('latin1');
  if (text.includes('/Encrypt')) return true;
  let bytesLeft = INFLATED_BYTES_MAX;
  let end = 0;
  for (const { 0: keyword, index } of text.matchAll(STREAM_START)) {
    if (index < end) continue;
    const objects = text.slice(end, index);
    const dictionary = objects.slice(Math.max(0, objects.lastIndexOf('endobj')));
    const start = index + keyword.length;
    end = text.indexOf('endstream', start);
    if (end < 0) return true;
    if (NOT_PAGE_CONTENT.test(dictionary)) continue;
    const content = decodeStream(dictionary, pdf.subarray(start, end), bytesLeft);
    if (content === null || INLINE_IMAGE.test(content.toString('latin1'))) return true;
    bytesLeft -= content.length;
  }
  return false;
}

/** Returns null for any filter but plain Flate, and for a stream that is damaged or too long. */
function decodeStream(dictionary: string, data: Buffer, bytesMax: number): Buffer | null {
  if (!dictionary.includes('/Filter')) return data;
  const isFlate = /\/Filter\s{0,8}(?:\/FlateDecode|\[\s{0,8}\/FlateDecode\s{0,8}\])/.test(dictionary);
  if (!isFlate || dictionary.includes('/Predictor')) return null;
  try {
    return inflateSync(data, { maxOutputLength: bytesMax, finishFlush: constants.Z_SYNC_FLUSH });
  } catch {
    return null;
  }
}
