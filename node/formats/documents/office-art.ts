/** Finds the pictures in a stream of an Office 97–2003 document. */
import type { ReaderContext } from './reader-context.ts';

/** [MS-ODRAW] §2.2.24–31: the first bytes of the record of a JPEG, PNG, DIB, EMF, WMF or TIFF picture. */
const PICTURE_RECORD =
  /(?:[\xa0\xb0]\x46\x1d|[\x20\x30]\x6e\x1d|[\0\x10]\x6e\x1e|[\x80\x90]\x7a\x1f|[\x40\x50]\x3d\x1a|[\x60\x70]\x21\x1b|[\x40\x50]\x6e\x29)\xf0.{4}/gs;

export function reportPictures(stream: Buffer, context: ReaderContext): void {
  for (const { index } of stream.toString('latin1').matchAll(PICTURE_RECORD)) {
    const sizeBytes = stream.readUInt32LE(index + 4);
    if (sizeBytes <= stream.length - index) context.reportPicture(sizeBytes);
  }
}
