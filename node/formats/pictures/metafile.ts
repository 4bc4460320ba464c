/**
 * Reads the content that Windows puts in a metafile when it is pasted as a picture: a bitmap ([MS-WMF] §2.2.2.3), or the text of a
 * table ([MS-EMF] §2.3.5.8, [MS-WMF] §2.3.3.5 and §2.3.3.6).
 */
import { decodeCodePage, WESTERN_CODE_PAGE } from '#domain/formats/tnef/code-page.ts';
import { countPixels, readDimensions } from './dimensions.ts';

/** The size of the header, a width and a height below 65,536, one plane, the depth, and no compression. */
const BITMAP_HEADER = /\x28\0\0\0..\0\0..(?:\0\0|\xff\xff)\x01\0[\x01\x04\x08\x18\x20]\0[\0\x03]\0\0\0/s;
/** The same with any compression, or the start of a PNG or JPEG file. */
const ANY_BITMAP =
  /\x28\0\0\0..\0\0..(?:\0\0|\xff\xff)\x01\0[\0\x01\x04\x08\x10\x18\x20]\0[\0-\x05]\0\0\0|\x89PNG\r\n|\xff\xd8\xff/gs;
/** A JPEG file may have several segments of metadata before its dimensions. */
const JPEG_HEAD_BYTES = 128 * 1024;
const BITMAP_HEADER_BYTES = 40;
/** Offsets in a bitmap's header ([MS-WMF] §2.2.2.3). */
const BITMAP = { width: 4, height: 8, bitCount: 14, compression: 16, coloursUsed: 32 } as const;
const FILE_HEADER_BYTES = 14;
const FILE_PIXELS_OFFSET = 10;
const SEARCH_BYTES = 4096;
const EMR_EXTTEXTOUTW = 84;
/** Offsets in an EMR_EXTTEXTOUTW record. */
const EMF_TEXT = { y: 40, length: 44, textOffset: 48, options: 52, end: 56 } as const;
/** The placeable header is optional. */
const WMF_HEADER = /^(?:\xd7\xcd\xc6\x9a.{18})?[\x01\x02]\0\x09\0.{14}/s;
const META_TEXTOUT = 0x0521;
const META_EXTTEXTOUT = 0x0a32;
/** Offsets in a META_EXTTEXTOUT record. */
const WMF_TEXT = { y: 6, length: 10, options: 12, text: 14, textAfterRectangle: 22 } as const;
const ETO_OPAQUE = 0x02;
const ETO_CLIPPED = 0x04;
const ETO_GLYPH_INDEX = 0x10;

interface TextRun {
  readonly y: number;
  readonly text: string;
}

/** Returns a BMP file, or null unless most of `bytes` is one bitmap. A bare device-independent bitmap counts too. */
export function unwrapBitmap(bytes: Buffer): Buffer | null {
  const start = bytes.toString('latin1', 0, SEARCH_BYTES).search(BITMAP_HEADER);
  const bitmap = bytes.subarray(start);
  if (start === -1 || bitmap.length < BITMAP_HEADER_BYTES) return null;
  const bits = bitmap.readUInt16LE(BITMAP.bitCount);
  const pixelBytes =
    Math.ceil((bitmap.readInt32LE(BITMAP.width) * bits) / 32) *
    4 *
    Math.abs(bitmap.readInt32LE(BITMAP.height));
  if (pixelBytes * 3 < bytes.length) return null;
  const colours = bitmap.readUInt32LE(BITMAP.coloursUsed) || (bits <= 8 ? 1 << bits : 0);
  const masks = bitmap[BITMAP.compression] === 0 ? 0 : 3;
  const header = Buffer.alloc(FILE_HEADER_BYTES);
  header.write('BM');
  const paletteBytes = 4 * (Math.min(colours, 256) + masks);
  header.writeUInt32LE(FILE_HEADER_BYTES + BITMAP_HEADER_BYTES + paletteBytes, FILE_PIXELS_OFFSET);
  return Buffer.concat([header, bitmap]);
}

/**
 * The pixels of all bitmaps in a drawing. A scan may be compressed or cut into strips. EMF+ stores a picture both as a file
 * and as a bitmap, so only the larger total counts.
 */
export function countBitmapPixels(bytes: Buffer): number {
  let inBitmaps = 0;
  let inFiles = 0;
  for (const { index } of bytes.toString('latin1').matchAll(ANY_BITMAP)) {
    const head = bytes.subarray(index, index + JPEG_HEAD_BYTES);
    if (head[0] === BITMAP_HEADER_BYTES)
      inBitmaps += head.readInt32LE(BITMAP.width) * Math.abs(head.readInt32LE(BITMAP.height));
    else inFiles += countPixels(readDimensions(head));
  }
  return Math.max(inBitmaps, inFiles);
}

/** Texts at one height form a row. Empty for other formats. */
export function readMetafileText(bytes: Buffer): string {
  const isEmf = bytes.toString('latin1', 40, 44) === ' EMF';
  let text = '';
  let lastY: number | undefined;
  for (const run of isEmf ? readEmfText(bytes) : readWmfText(bytes)) {
    text += (run.y === lastY ? '\t' : '\n') + run.text;
    lastY = run.y;
  }
  return text === '' ? '' : `${text}\n`;
}

function* readEmfText(bytes: Buffer): Generator<TextRun> {
  for (let offset = 0; offset + 8 <= bytes.length;) {
    const record = bytes.subarray(offset, offset + Math.max(8, bytes.readUInt32LE(offset + 4)));
    offset += record.length;
    if (record.readUInt32LE(0) !== EMR_EXTTEXTOUTW || record.length < EMF_TEXT.end) continue;
    if (record.readUInt32LE(EMF_TEXT.options) & ETO_GLYPH_INDEX) continue;
    const start = record.readUInt32LE(EMF_TEXT.textOffset);
    const text = record.toString('utf16le', start, start + 2 * record.readUInt32LE(EMF_TEXT.length));
    yield { y: record.readInt32LE(EMF_TEXT.y), text };
  }
}

/** A record starts with its size in 16-bit words, and its type. The character sets of fonts are ignored. */
function* readWmfText(bytes: Buffer): Generator<TextRun> {
  const header = WMF_HEADER.exec(bytes.toString('latin1', 0, 64));
  if (header === null) return;
  for (let offset = header[0].length; offset + 6 <= bytes.length;) {
    const record = bytes.subarray(offset, offset + Math.max(6, 2 * bytes.readUInt32LE(offset)));
    offset += record.length;
    if (record.length < 14) continue;
    const type = record.readUInt16LE(4);
    if (type === META_TEXTOUT) {
      const text = decodeCodePage(WESTERN_CODE_PAGE, record.subarray(8, 8 + record.readUInt16LE(6)));
      yield { y: record.readInt16LE(record.length - 4), text };
    } else if (type === META_EXTTEXTOUT && !(record.readUInt16LE(WMF_TEXT.options) & ETO_GLYPH_INDEX)) {
      const length = record.readUInt16LE(WMF_TEXT.length);
      // Some programs set an option that calls for a rectangle, but leave the rectangle out.
      const hasRectangle =
        record.readUInt16LE(WMF_TEXT.options) & (ETO_OPAQUE | ETO_CLIPPED) &&
        record.length >= WMF_TEXT.textAfterRectangle + length;
      const start = hasRectangle ? WMF_TEXT.textAfterRectangle : WMF_TEXT.text;
      const text = decodeCodePage(WESTERN_CODE_PAGE, record.subarray(start, start + length));
      if (text !== '') yield { y: record.readInt16LE(WMF_TEXT.y), text };
    }
  }
}
