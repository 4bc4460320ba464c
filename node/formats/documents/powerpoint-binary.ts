/** Reads a PowerPoint 97–2003 presentation ([MS-PPT]), including the earlier versions that a fast save leaves in it. */
import { constants, inflateSync, type ZlibOptions } from 'node:zlib';
import { readOleStream, type Storage } from './compound-file.ts';
import { decompressWithinLimit } from './decompress.ts';
import { readOfficeArt } from './office-art.ts';
import { type ReaderContext, tryRead, UnreadableError } from './reader-context.ts';
import { readShapeProperties, readShapeText } from './shape-text.ts';
import { TableWriter } from './table-writer.ts';

const MASTER = 0x03f8;
const WIDE_TEXT = 0x0fa0;
const NARROW_TEXT = 0x0fa8;
const STRING = 0x0fba;
const OBJECT = 0x1011;
const TAG_DATA = 0x138b;
const GROUP = 0xf003;
const CHILD_ANCHOR = 0xf00f;
const TERTIARY_PROPERTIES = 0xf122;
/** The shape property that makes a group a table. */
const TABLE_PROPERTIES = 0x39f;
const ENCRYPTED_TOKEN = 0xf3_d1_c4_df;
const HEADER_BYTES = 8;

interface PptRecord {
  readonly type: number;
  /** The version in the low four bits, and the instance in the others. */
  readonly flags: number;
  readonly data: Buffer;
  readonly start: number;
  readonly end: number;
  /** Where the next record starts. For a container, that is its first child. */
  readonly next: number;
}

/** A table is a group with a shape for each cell, in any order. */
interface TableCell {
  readonly left: number;
  readonly top: number;
  text: string;
}

/** PowerPoint omits the end of the compressed data. */
const inflateTruncated = (bytes: Buffer, options: ZlibOptions): Buffer =>
  inflateSync(bytes, { ...options, finishFlush: constants.Z_SYNC_FLUSH });

const hasArea = (anchor: Buffer): boolean =>
  anchor.readInt32LE(8) > anchor.readInt32LE(0) && anchor.readInt32LE(12) > anchor.readInt32LE(4);

function writeTable(unsorted: readonly TableCell[], context: ReaderContext): void {
  const writer = new TableWriter((text) => context.write(text));
  writer.setDepth(1);
  const cells = unsorted.toSorted((a, b) => a.top - b.top || a.left - b.left);
  const edges: number[] = [];
  for (const [index, { left, top, text }] of cells.entries()) {
    writer.write(text);
    writer.endCell();
    edges.push(left);
    if (cells[index + 1]?.top !== top) writer.endRow(edges.splice(0));
  }
  writer.setDepth(0);
}

export async function readPowerPointBinary(storage: Storage, context: ReaderContext): Promise<void> {
  const user = readOleStream(storage, 'current user');
  if (user.length >= 16 && user.readUInt32LE(12) === ENCRYPTED_TOKEN) throw new UnreadableError('encrypted');
  const stream = readOleStream(storage, 'powerpoint document');
  await readSlides(stream, context);
  await readShapeText(stream, context);
  readOfficeArt(readOleStream(storage, 'pictures'), context);
}

async function readSlides(stream: Buffer, context: ReaderContext): Promise<void> {
  let masterEnd = 0;
  let groupEnd = 0;
  let tableEnd = 0;
  const cells: TableCell[] = [];
  for (const record of walkRecords(stream)) {
    const { type, data, start, end } = record;
    switch (type) {
      case MASTER:
        masterEnd = end;
        break;
      case GROUP:
        groupEnd = end;
        break;
      case TERTIARY_PROPERTIES:
        if (readShapeProperties(stream.subarray(start)).has(TABLE_PROPERTIES)) tableEnd = groupEnd;
        break;
      case CHILD_ANCHOR:
        // The borders are shapes without a width or a height.
        if (start < tableEnd && hasArea(data))
          cells.push({ left: data.readInt32LE(0), top: data.readInt32LE(4), text: '' });
        break;
      case STRING:
        context.writeAuxiliary(decodeText(record));
        break;
      case WIDE_TEXT:
      case NARROW_TEXT:
        if (start < masterEnd) context.writeAuxiliary(decodeText(record));
        else if (cells.length > 0) cells.at(-1)!.text += decodeText(record);
        else context.write(decodeText(record));
        break;
      case OBJECT:
        await tryRead(context, () => context.readEmbedded(unpackObject(record, context)));
        break;
    }
    if (cells.length > 0 && record.next >= tableEnd) writeTable(cells.splice(0), context);
  }
}

/** A container's records follow its header, so one pass visits them all. */
function* walkRecords(stream: Buffer): Generator<PptRecord> {
  for (let start = 0; start + HEADER_BYTES <= stream.length;) {
    const flags = stream.readUInt16LE(start);
    const type = stream.readUInt16LE(start + 2);
    const end = start + HEADER_BYTES + stream.readUInt32LE(start + 4);
    if (end > stream.length) throw new UnreadableError('damaged');
    const data = stream.subarray(start + HEADER_BYTES, end);
    // PowerPoint 2007 marks its table styles as a container, although they are a ZIP file.
    const isContainer = (flags & 0xf) === 0xf && data.toString('latin1', 0, 4) !== 'PK\x03\x04';
    const next = isContainer || type === TAG_DATA ? start + HEADER_BYTES : end;
    yield { type, flags, data, start, end, next };
    start = next;
  }
}

const decodeText = ({ type, data }: PptRecord): string =>
  `${data.toString(type === NARROW_TEXT ? 'latin1' : 'utf16le').replace(/[\r\v]/g, '\n')}\n`;

function unpackObject({ flags, data }: PptRecord, context: ReaderContext): Buffer {
  const isCompressed = flags >> 4 === 1;
  return isCompressed ? decompressWithinLimit(inflateTruncated, data.subarray(4), context) : data;
}
