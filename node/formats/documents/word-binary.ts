/** Reads a Word 97–2003 document ([MS-DOC] §2.4.1). Its text includes headers, notes, comments and text boxes. */
import { decodeCodePage, WESTERN_CODE_PAGE } from '#domain/formats/tnef/code-page.ts';
import { readOleStream, type Storage } from './compound-file.ts';
import { readOfficeArt } from './office-art.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';
import { readShapeText } from './shape-text.ts';
import { WordTextWriter } from './word-text.ts';

const WORD_97 = 0xc0;
const IS_ENCRYPTED = 0x01_00;
const USES_TABLE_1 = 0x02_00;
const IS_COMPRESSED = 0x40_00_00_00;
const CLX_POSITION = 0x1a2;
const CLX_SIZE = 0x1a6;

export async function readWordBinary(storage: Storage, context: ReaderContext): Promise<void> {
  const document = readOleStream(storage, 'worddocument');
  const flags = document.readUInt16LE(10);
  if (flags & IS_ENCRYPTED) throw new UnreadableError('encrypted');
  if (document.readUInt16LE(2) < WORD_97) throw new UnreadableError('unsupported');
  const table = readOleStream(storage, flags & USES_TABLE_1 ? '1table' : '0table');
  const clx = table
    .subarray(document.readUInt32LE(CLX_POSITION))
    .subarray(0, document.readUInt32LE(CLX_SIZE));
  let offset = 0;
  while (clx[offset] === 1) offset += 3 + clx.readUInt16LE(offset + 1); // Formatting precedes the piece table.
  const pieceTable = clx.subarray(offset + 5);
  const count = (clx.readUInt32LE(offset + 1) - 4) / 12;
  const data = readOleStream(storage, 'data');
  const writer = new WordTextWriter({ document, table, data }, context);
  for (let piece = 0; piece < count; piece += 1) {
    const characters = pieceTable.readUInt32LE(4 * piece + 4) - pieceTable.readUInt32LE(4 * piece);
    const position = pieceTable.readUInt32LE(4 * (count + 1) + 8 * piece + 2);
    const isNarrow = (position & IS_COMPRESSED) !== 0;
    const [start, sizeBytes] = isNarrow
      ? [(position - IS_COMPRESSED) / 2, characters]
      : [position, 2 * characters];
    if (sizeBytes < 0 || start + sizeBytes > document.length) throw new UnreadableError('damaged');
    context.reserveUnpackedBytes(sizeBytes);
    const octets = document.subarray(start, start + sizeBytes);
    if (context.filesOnly) continue;
    const text = isNarrow ? decodeCodePage(WESTERN_CODE_PAGE, octets) : octets.toString('utf16le');
    writer.writePiece(text, start, isNarrow ? 1 : 2);
  }
  writer.end();
  for (const stream of [table, data]) await readShapeText(stream, context);
  for (const stream of [document, data]) readOfficeArt(stream, context);
}
