/** Finds the pictures in a stream of an Office 97–2003 document. */
import { inflateSync } from 'node:zlib';
import type { ReaderContext } from './reader-context.ts';

/** [MS-ODRAW] §2.2.24–31: the first bytes of the record of a JPEG, PNG, DIB, EMF, WMF or TIFF picture. */
const PICTURE_RECORD =
  /(?:[\xa0\xb0]\x46\x1d|[\x20\x30]\x6e\x1d|[\0\x10]\x6e\x1e|[\x80\x90]\x7a\x1f|[\x40\x50]\x3d\x1a|[\x60\x70]\x21\x1b|[\x40\x50]\x6e\x29)\xf0.{4}/gs;
const HEADER_BYTES = 8;
const UID_BYTES = 16;
/** In the first byte of a record. */
const HAS_SECOND_UID = 0x10;
/** A tag precedes the data of a bitmap. */
const BITMAP_TAG_BYTES = 1;
/** The low bytes of the record types of EMF and WMF. */
const METAFILE_TYPES = [0x1a, 0x1b];
const METAFILE_HEADER_BYTES = 34;
const COMPRESSION_OFFSET = 32;
const DEFLATED = 0;

export function readOfficeArt(stream: Buffer, context: ReaderContext): void {
  if (context.filesOnly) return;
  let end = 0;
  for (const { index } of stream.toString('latin1').matchAll(PICTURE_RECORD)) {
    const sizeBytes = stream.readUInt32LE(index + 4);
    if (index < end || sizeBytes > stream.length - index) continue;
    end = index + HEADER_BYTES + sizeBytes;
    const uidCount = stream[index]! & HAS_SECOND_UID ? 2 : 1;
    const data = stream.subarray(index + HEADER_BYTES + uidCount * UID_BYTES, end);
    const picture = METAFILE_TYPES.includes(stream[index + 2]!)
      ? unpackMetafile(data, context)
      : data.subarray(BITMAP_TAG_BYTES);
    if (picture) context.readPicture(picture);
    else context.reportPicture(sizeBytes);
  }
}

/** §2.2.31. Returns null if it is damaged. */
function unpackMetafile(data: Buffer, context: ReaderContext): Buffer | null {
  if (data.length <= METAFILE_HEADER_BYTES) return null;
  const content = data.subarray(METAFILE_HEADER_BYTES);
  if (data[COMPRESSION_OFFSET] !== DEFLATED) return content;
  const sizeBytes = data.readUInt32LE(0);
  context.reserveUnpackedBytes(sizeBytes);
  try {
    return inflateSync(content, { maxOutputLength: sizeBytes });
  } catch {
    return null;
  }
}
