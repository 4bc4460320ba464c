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

// Offsets in the header of the document stream.
const VERSION_POSITION = 2;
const FLAGS_POSITION = 10;
const CLX_POSITION = 0x1a2;
const CLX_SIZE = 0x1a6;

/** §2.9.38: the first byte of a block of formatting in the Clx. */
const FORMATTING_BLOCK = 1;
/** §2.8.35: the piece table has one character position more than it has pieces, and then a descriptor for each piece. */
const POSITION_BYTES = 4;
const DESCRIPTOR_BYTES = 8;

interface PieceTable {
  readonly entries: Buffer;
  readonly count: number;
}

/** A run of text in the document stream. */
interface Piece {
  readonly start: number;
  readonly sizeBytes: number;
  /** It has one byte per character instead of two. */
  readonly isNarrow: boolean;
}

export async function readWordBinary(storage: Storage, context: ReaderContext): Promise<void> {
  const document = readOleStream(storage, 'worddocument');
  const flags = document.readUInt16LE(FLAGS_POSITION);
  if (flags & IS_ENCRYPTED) throw new UnreadableError('encrypted');
  if (document.readUInt16LE(VERSION_POSITION) < WORD_97) throw new UnreadableError('unsupported');
  const table = readOleStream(storage, flags & USES_TABLE_1 ? '1table' : '0table');
  const pieceTable = findPieceTable(document, table);
  const data = readOleStream(storage, 'data');
  const writer = new WordTextWriter({ document, table, data }, context);
  for (let index = 0; index < pieceTable.count; index += 1) {
    const { start, sizeBytes, isNarrow } = readPiece(pieceTable, index);
    if (sizeBytes < 0 || start + sizeBytes > document.length) throw new UnreadableError('damaged');
    context.reserveUnpackedBytes(sizeBytes);
    if (context.filesOnly) continue;
    const octets = document.subarray(start, start + sizeBytes);
    const text = isNarrow ? decodeCodePage(WESTERN_CODE_PAGE, octets) : octets.toString('utf16le');
    writer.writePiece(text, start, isNarrow ? 1 : 2);
  }
  writer.end();
  for (const stream of [table, data]) await readShapeText(stream, context);
  for (const stream of [document, data]) readOfficeArt(stream, context);
}

/** Each block of the Clx begins with a type byte and its size: 16 bits for formatting, 32 bits for the piece table. */
function findPieceTable(document: Buffer, table: Buffer): PieceTable {
  const clx = table
    .subarray(document.readUInt32LE(CLX_POSITION))
    .subarray(0, document.readUInt32LE(CLX_SIZE));
  let offset = 0;
  while (clx[offset] === FORMATTING_BLOCK) offset += 3 + clx.readUInt16LE(offset + 1);
  const sizeBytes = clx.readUInt32LE(offset + 1);
  const count = (sizeBytes - POSITION_BYTES) / (POSITION_BYTES + DESCRIPTOR_BYTES);
  return { entries: clx.subarray(offset + 5), count };
}

function readPiece({ entries, count }: PieceTable, index: number): Piece {
  const characters =
    entries.readUInt32LE(POSITION_BYTES * (index + 1)) - entries.readUInt32LE(POSITION_BYTES * index);
  const descriptor = POSITION_BYTES * (count + 1) + DESCRIPTOR_BYTES * index;
  const position = entries.readUInt32LE(descriptor + 2);
  return position & IS_COMPRESSED
    ? { start: (position - IS_COMPRESSED) / 2, sizeBytes: characters, isNarrow: true }
    : { start: position, sizeBytes: 2 * characters, isNarrow: false };
}
