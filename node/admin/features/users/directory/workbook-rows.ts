/** Streams the rows of one sheet of an Excel workbook (.xlsx, ECMA-376). A formula yields its last calculated value. */

import { posix } from 'node:path';
import { crc32, deflateRawSync, inflateRawSync } from 'node:zlib';
import { type Entry, fromBufferPromise } from 'yauzl';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import { type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  createCellTextCollector,
  normalizeCellNumber,
  parseColumnIndex,
} from '#node/formats/documents/sheet-cells.ts';
import { type Attributes, createXmlParser, type XmlHandler } from '#node/formats/documents/xml-parser.ts';
import type { Warn } from './import-warnings.ts';

const PART_BYTES_MAX = 200 * 1024 * 1024; // Unpacked. A sheet of 100,000 rows and 40 columns has about 150 MB.
const PARTS_MAX = 10_000;
const COLUMNS_MAX = 1000;
const LONG_STRING_CHARS = 300; // Above this length, deflating saves more than it adds.

const unreadableError = (problem: RefusalText): AdminRefusal =>
  new AdminRefusal('malformed', 'tables.unreadableWorkbook', { problem });

function throwUnreadable(error: unknown): never {
  throw error instanceof AdminRefusal ? error : unreadableError(refusalText('tables.workbook.damaged'));
}

/** Parses a part of the archive, pausing after each chunk. */
type ParsePart = (path: string, handler: XmlHandler) => AsyncGenerator<void>;

interface Workbook {
  /** The names of the visible sheets. */
  readonly sheets: readonly string[];
  readonly sheet: string;
  rows(warn: Warn): AsyncGenerator<TableRow[]>;
}

export type SheetTest = (rows: AsyncIterable<readonly TableRow[]>) => Promise<boolean>;

/** Opens the sheet with this name or, by default, the first visible one that `isList`. */
export async function openWorkbook(
  bytes: Uint8Array,
  requested: string | null,
  isList: SheetTest,
  warn: Warn,
): Promise<Workbook> {
  const parsePart = await openArchive(bytes).catch(throwUnreadable);
  const relations = await readElements(parsePart, 'xl/_rels/workbook.xml.rels', 'Relationship');
  const allSheets = await listSheets(parsePart, relations);
  const visible = allSheets.filter(({ state }) => state === 'visible');
  const sheets = visible.map(({ name }) => name);
  const [calculation] = await readElements(parsePart, 'xl/workbook.xml', 'calcPr');
  const isStale = /1|true/.test(calculation?.fullCalcOnLoad ?? '');
  const sharedStringsRelation = relations.find(({ Type }) => Type?.endsWith('/sharedStrings'));
  const getSharedString = sharedStringsRelation
    ? await readSharedStrings(parsePart, resolvePath(sharedStringsRelation))
    : () => '';
  const readRows = (path: string, warnForRow: Warn) =>
    readSheetRows(parsePart, path, getSharedString, isStale, warnForRow);
  const findFirstList = async () => {
    for (const sheet of visible) if (await isList(readRows(sheet.path, () => {}))) return sheet;
    return visible[0];
  };
  const chosen =
    requested === null
      ? await findFirstList()
      : allSheets.find(({ name }) => name.toLowerCase() === requested.toLowerCase());
  if (!chosen) throw new AdminRefusal('malformed', 'tables.noSheet', { sheets });
  const others = sheets.filter((name) => name !== chosen.name);
  if (requested === null && others.length > 0) warn('otherSheets', { sheet: chosen.name, others });
  return { sheets, sheet: chosen.name, rows: (warnForRow) => readRows(chosen.path, warnForRow) };
}

async function readElements(parsePart: ParsePart, path: string, elementName: string): Promise<Attributes[]> {
  const elements: Attributes[] = [];
  const handler: XmlHandler = {
    open: (name, attributes) => name === elementName && elements.push(attributes),
  };
  for await (const _ of parsePart(path, handler)) {
    // The handler collects the elements.
  }
  return elements;
}

const resolvePath = ({ Target = '' }: Attributes = {}): string => posix.resolve('/xl', Target).slice(1);

/** Includes hidden sheets, but not charts. */
async function listSheets(parsePart: ParsePart, relations: readonly Attributes[]) {
  return (await readElements(parsePart, 'xl/workbook.xml', 'sheet')).flatMap((attributes) => {
    const { name = '', state = 'visible' } = attributes;
    const id = Object.entries(attributes).find(([key]) => key.endsWith(':id'))?.[1];
    const relation = relations.find(({ Id }) => Id === id);
    return relation?.Type?.endsWith('/chartsheet') ? [] : [{ name, state, path: resolvePath(relation) }];
  });
}

async function openArchive(bytes: Uint8Array): Promise<ParsePart> {
  const archive = await fromBufferPromise(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), {
    lazyEntries: true,
  });
  if (archive.entryCount > PARTS_MAX) throw unreadableError(refusalText('tables.workbook.tooManyParts'));
  const parts = new Map<string, Entry>();
  for await (const entry of archive.eachEntry()) parts.set(entry.fileName.toLowerCase(), entry);
  if (!parts.has('xl/workbook.xml')) throw new AdminRefusal('malformed', 'tables.notWorkbook');
  return async function* (path, handler) {
    const entry = parts.get(path.toLowerCase());
    if (!entry) throw unreadableError(refusalText('tables.workbook.partMissing'));
    // Unpacking stops at the declared size, so a part gains nothing by understating it.
    if (entry.uncompressedSize > PART_BYTES_MAX)
      throw unreadableError(refusalText('tables.workbook.tooLarge'));
    const parser = createXmlParser(handler);
    const decoder = new TextDecoder();
    let checksum = 0;
    try {
      for await (const chunk of await archive.openReadStreamPromise(entry)) {
        checksum = crc32(chunk, checksum);
        parser.write(decoder.decode(chunk, { stream: true }));
        yield;
      }
    } catch (error) {
      throwUnreadable(error);
    }
    if (checksum !== entry.crc32) throw unreadableError(refusalText('tables.workbook.damaged'));
  };
}

type SharedStrings = (index: number) => string;

/** Long strings are kept deflated, since each user's list of groups is one. */
async function readSharedStrings(parsePart: ParsePart, path: string): Promise<SharedStrings> {
  const strings: (string | { readonly deflated: string })[] = [];
  const compress = (value: string) =>
    value.length < LONG_STRING_CHARS
      ? value
      : {
          deflated: deflateRawSync(value, { windowBits: 10, memLevel: 2, chunkSize: 512 }).toString('latin1'),
        };
  const text = createCellTextCollector();
  const close = (name: string, content: string): unknown =>
    name === 'si' ? strings.push(compress(text.take())) : text.close(name, content);
  for await (const _ of parsePart(path, { close })) {
    // The handler collects the strings.
  }
  return (index) => {
    const entry = strings[index] ?? '';
    return typeof entry === 'string'
      ? entry
      : inflateRawSync(Buffer.from(entry.deflated, 'latin1'), { windowBits: 10, chunkSize: 2048 }).toString();
  };
}

/** `isStale`: the workbook asks to be calculated when it is opened. */
async function* readSheetRows(
  parsePart: ParsePart,
  path: string,
  getSharedString: SharedStrings,
  isStale: boolean,
  warn: Warn,
): AsyncGenerator<TableRow[]> {
  const rows: TableRow[] = [];
  const text = createCellTextCollector();
  let cells: string[] = [];
  let line = 0;
  let column = 0;
  let type = '';
  let isHidden = false;
  let isFormula = false;
  function open(name: string, { r: reference, t: cellType = 'n', hidden = '', ref = '' }: Attributes): void {
    if (name === 'row') {
      line = Number(reference) || line + 1;
      column = -1;
      cells = [];
      isHidden = /1|true/.test(hidden);
    }
    if (name === 'c') {
      column = reference ? parseColumnIndex(reference) : column + 1;
      type = cellType;
      isFormula = false;
    }
    if (name === 'f') isFormula = true;
    if (name === 'mergeCell' && new Set(ref.match(/\d+/g)).size > 1) warn('mergedCells', { range: ref });
  }
  function closeCell(): void {
    const value = text.take();
    // Scripts write formulas without results, or with 0 as a placeholder. An empty result has the type `str`.
    const lacksResult = value === '' && type !== 'str';
    const isPlaceholder = isStale && type === 'n' && value === '0';
    const isUncalculated = isFormula && (lacksResult || isPlaceholder);
    if (isUncalculated) warn('uncalculated', { line });
    if (isUncalculated || value === '') return;
    if (!(column >= 0 && column < COLUMNS_MAX))
      throw unreadableError(refusalText('tables.workbook.tooManyColumns', { max: COLUMNS_MAX }));
    cells[column] = decodeCell(type, value, getSharedString);
  }
  function closeRow(): void {
    if (isHidden) warn('hiddenRows', { line });
    rows.push({ line, cells: Array.from(cells, (cell = '') => cell) });
  }
  function close(name: string, content: string): void {
    if (name === 'c') closeCell();
    else if (name === 'row' && cells.length > 0) closeRow();
    else text.close(name, content);
  }
  for await (const _ of parsePart(path, { open, close })) yield rows.splice(0);
}

/** `type` is the cell's `t` attribute. */
function decodeCell(type: string, value: string, getSharedString: SharedStrings): string {
  if (type === 'b') return value === '1' ? 'TRUE' : 'FALSE';
  if (type === 'n') return normalizeCellNumber(value);
  return type === 's' ? getSharedString(Number(value)) : value;
}
