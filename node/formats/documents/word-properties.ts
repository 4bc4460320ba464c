/** Looks up the properties of paragraphs and form fields in a Word 97–2003 document ([MS-DOC] §2.4.6). */

export interface WordStreams {
  readonly document: Buffer;
  readonly table: Buffer;
  readonly data: Buffer;
}

export interface TablePosition {
  /** Zero outside tables. */
  readonly depth: number;
  readonly endsInnerCell: boolean;
  readonly endsRow: boolean;
  /** The left edges of the cells, at the end of a row. */
  readonly edges: readonly number[];
}

export interface WordFormField {
  readonly names: readonly string[];
  /** The selected entry of a drop-down list. Other fields have their value in the text. */
  readonly selection: string;
}

/** The offsets in the FIB of the indexes of formatting pages, and the size of a page's entries. */
const CHARACTERS = { index: 0xfa, entryBytes: 1 };
const PARAGRAPHS = { index: 0x1_02, entryBytes: 13 };
const PAGE_BYTES = 512;
const SPRM = {
  inTable: 0x24_16,
  rowEnd: 0x24_17,
  innerCellEnd: 0x24_4b,
  innerRowEnd: 0x24_4c,
  depth: 0x66_49,
  hugeProperties: 0x66_46,
  tableProperties: 0x64_6b,
  tableDefinition: 0xd6_08,
  dataOffset: 0x6a_03,
};
/** §2.2.5.1: the size of an operand by the top three bits of its property. Zero is a variable size. */
const OPERAND_BYTES = [1, 1, 2, 4, 2, 2, 0, 3];
const EMPTY = Buffer.alloc(0);

/** `cursor` points to the structure's offset and size in the FIB (File Information Block). */
const readTableStructure = ({ document, table }: WordStreams, cursor: number): Buffer =>
  table.subarray(document.readUInt32LE(cursor)).subarray(0, document.readUInt32LE(cursor + 4));

/** `limits` begins with the 32-bit boundaries of `count` intervals. Returns the index of the one that contains `offset`, or -1. */
function findInterval(limits: Buffer, count: number, offset: number): number {
  let low = 0;
  let high = count - 1;
  while (low <= high) {
    const middle = (low + high) >> 1;
    if (offset < limits.readUInt32LE(4 * middle)) high = middle - 1;
    else if (offset >= limits.readUInt32LE(4 * middle + 4)) low = middle + 1;
    else return middle;
  }
  return -1;
}

/** The rest of the formatting page, from the properties of the character at `offset`. */
function findFormatting(streams: WordStreams, kind: typeof PARAGRAPHS, offset: number): Buffer {
  const index = readTableStructure(streams, kind.index);
  const pageCount = (index.length - 4) >> 3;
  const pageIndex = findInterval(index, pageCount, offset);
  if (pageIndex < 0) return EMPTY;
  const start = PAGE_BYTES * (index.readUInt32LE(4 * (pageCount + 1 + pageIndex)) & 0x3f_ff_ff);
  const page = streams.document.subarray(start, start + PAGE_BYTES);
  const runCount = page[PAGE_BYTES - 1] ?? 0;
  const run = 4 * (runCount + 1) < PAGE_BYTES ? findInterval(page, runCount, offset) : -1;
  const position = run < 0 ? 0 : page[4 * (runCount + 1) + run * kind.entryBytes];
  return position ? page.subarray(2 * position) : EMPTY;
}

function parseProperties(list: Buffer): Map<number, Buffer> {
  const properties = new Map<number, Buffer>();
  for (let cursor = 0; cursor + 3 <= list.length;) {
    const sprm = list.readUInt16LE(cursor);
    const highByte = sprm === SPRM.tableDefinition ? (list[cursor + 3] ?? 0) : 0;
    const end = cursor + 2 + (OPERAND_BYTES[sprm >> 13] || 1 + list[cursor + 2]! + 256 * highByte);
    if (end <= list.length) properties.set(sprm, list.subarray(cursor + 2, end));
    cursor = end;
  }
  return properties;
}

/** `offset` is that of the mark that ends the paragraph. */
export function readTablePosition(streams: WordStreams, offset: number): TablePosition {
  const entry = findFormatting(streams, PARAGRAPHS, offset);
  // §2.9.175: a size in one of two forms, and then the style.
  const list = entry[0] ? entry.subarray(3, 2 * entry[0]) : entry.subarray(4, 2 + 2 * (entry[1] ?? 0));
  const properties = parseProperties(list);
  for (const sprm of [SPRM.hugeProperties, SPRM.tableProperties]) {
    const stored = streams.data.subarray(properties.get(sprm)?.readUInt32LE() ?? streams.data.length);
    if (stored.length < 2) continue;
    for (const [key, operand] of parseProperties(stored.subarray(2, 2 + stored.readUInt16LE())))
      properties.set(key, operand);
  }
  const isSet = (sprm: number): boolean => Boolean(properties.get(sprm)?.[0]);
  const definition = properties.get(SPRM.tableDefinition) ?? EMPTY;
  const cellCount = Math.min(definition[2] ?? 0, (definition.length - 3) >> 1);
  return {
    depth: properties.get(SPRM.depth)?.[0] ?? Number(isSet(SPRM.inTable)),
    endsInnerCell: isSet(SPRM.innerCellEnd),
    endsRow: isSet(SPRM.rowEnd) || isSet(SPRM.innerRowEnd),
    edges: Array.from({ length: cellCount }, (_, cell) => definition.readInt16LE(3 + 2 * cell)),
  };
}

const BOOKMARK_NAMES = 0x1_42;
const BOOKMARK_STARTS = 0x1_4a;

/** The names of the bookmarks by their first character. Generated ones, which begin with an underscore, are left out. */
export function readBookmarks(streams: WordStreams): Map<number, string> {
  const names = readTableStructure(streams, BOOKMARK_NAMES);
  const starts = readTableStructure(streams, BOOKMARK_STARTS);
  const bookmarks = new Map<number, string>();
  for (let cursor = 6, index = 0; cursor + 2 <= names.length && 4 * index + 4 <= starts.length; index += 1) {
    const end = cursor + 2 + 2 * names.readUInt16LE(cursor);
    const name = names.toString('utf16le', cursor + 2, end);
    if (!name.startsWith('_')) bookmarks.set(starts.readUInt32LE(4 * index), name);
    cursor = end;
  }
  return bookmarks;
}

const FIELD_HEADER_BYTES = 0x44;
const TEXT_FIELD = 0;
const DROP_DOWN = 2;
const DEFAULT_SELECTION = 25;
const FIELD_BYTES_MAX = 16_384;

/** §2.9.78. `offset` is that of the placeholder character in the field's code. */
export function readFormField(streams: WordStreams, offset: number): WordFormField | null {
  const entry = findFormatting(streams, CHARACTERS, offset);
  const location = parseProperties(entry.subarray(1, 1 + (entry[0] ?? 0))).get(SPRM.dataOffset);
  if (!location) return null;
  const field = streams.data
    .subarray(location.readUInt32LE() + FIELD_HEADER_BYTES)
    .subarray(0, FIELD_BYTES_MAX);
  if (field.length < 10 || field.readInt32LE() !== -1) return null;
  const type = field[4]! & 3;
  const selected = (field[4]! >> 2) & 0x1f;
  let cursor = 10;
  function readNumber(): number {
    cursor += 2;
    return cursor <= field.length ? field.readUInt16LE(cursor - 2) : 0;
  }
  function readString(terminatorBytes = 2): string {
    const sizeBytes = 2 * readNumber();
    const text = field.toString('utf16le', cursor, cursor + sizeBytes);
    cursor += sizeBytes + terminatorBytes;
    return text;
  }
  const name = readString();
  const defaultValue = type === TEXT_FIELD ? readString() : readNumber();
  const [, help = '', status = ''] = Array.from({ length: 5 }, () => readString()); // Also a format and two macros.
  const names = [name, status, help];
  if (type !== DROP_DOWN) return { names, selection: '' };
  const [, count = 0] = Array.from({ length: 3 }, readNumber);
  const entries = Array.from({ length: Math.min(count, DEFAULT_SELECTION) }, () => readString(0));
  return {
    names,
    selection: entries[selected === DEFAULT_SELECTION ? Number(defaultValue) : selected] ?? '',
  };
}
