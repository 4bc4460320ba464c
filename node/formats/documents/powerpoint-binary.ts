/** Reads a PowerPoint 97–2003 presentation ([MS-PPT]), including the earlier versions that a fast save leaves in it. */
import { constants, inflateSync, type ZlibOptions } from 'node:zlib';
import { decompressWithinLimit } from './archives.ts';
import { readOleStream, type Storage } from './compound-file.ts';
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

function writeTable(cells: TableCell[], context: ReaderContext): void {
  const writer = new TableWriter((text) => context.write(text));
  writer.setDepth(1);
  cells.sort((a, b) => a.top - b.top || a.left - b.left);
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
  let masterEnd = 0;
  let groupEnd = 0;
  let tableEnd = 0;
  const cells: TableCell[] = [];
  // A container's records follow its header, so one pass visits them all.
  for (let offset = 0; offset + HEADER_BYTES <= stream.length; ) {
    const flags = stream.readUInt16LE(offset);
    const type = stream.readUInt16LE(offset + 2);
    const end = offset + HEADER_BYTES + stream.readUInt32LE(offset + 4);
    if (end > stream.length) throw new UnreadableError('damaged');
    const data = stream.subarray(offset + HEADER_BYTES, end);
    if (type === MASTER) masterEnd = end;
    if (type === GROUP) groupEnd = end;
    if (type === TERTIARY_PROPERTIES && readShapeProperties(stream.subarray(offset)).has(TABLE_PROPERTIES))
      tableEnd = groupEnd;
    // The borders are shapes without a width or a height.
    if (type === CHILD_ANCHOR && offset < tableEnd && hasArea(data))
      cells.push({ left: data.readInt32LE(0), top: data.readInt32LE(4), text: '' });
    if (type === WIDE_TEXT || type === NARROW_TEXT || type === STRING) {
      const text = `${data.toString(type === NARROW_TEXT ? 'latin1' : 'utf16le').replace(/[\r\v]/g, '\n')}\n`;
      if (type === STRING || offset < masterEnd) context.writeAuxiliary(text);
      else if (cells.length > 0) cells.at(-1)!.text += text;
      else context.write(text);
    }
    if (type === OBJECT)
      await tryRead(context, () =>
        context.readEmbedded(
          flags >> 4 === 1 ? decompressWithinLimit(inflateTruncated, data.subarray(4), context) : data,
        ),
      );
    // PowerPoint 2007 marks its table styles as a container, although they are a ZIP file.
    const isContainer = (flags & 0xf) === 0xf && data.toString('latin1', 0, 4) !== 'PK\x03\x04';
    offset = isContainer || type === TAG_DATA ? offset + HEADER_BYTES : end;
    if (cells.length > 0 && offset >= tableEnd) writeTable(cells.splice(0), context);
  }
  await readShapeText(stream, context);
  readOfficeArt(readOleStream(storage, 'pictures'), context);
}
