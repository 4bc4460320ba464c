/** Streams the rows of one sheet of an Excel workbook (.xlsx, ECMA-376). A formula yields its last calculated value. */

import { posix } from 'node:path';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { TableRow } from '#node/admin/server/api/read-table.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  createCellTextCollector,
  normalizeCellNumber,
  parseColumnIndex,
} from '#node/formats/documents/sheet-cells.ts';
import type { Attributes, XmlHandler } from '#node/formats/documents/xml-parser.ts';
import type { Warn } from './import-warnings.ts';
import { openArchive, type ParsePart, throwUnreadable, unreadableError } from './workbook-archive.ts';

const COLUMNS_MAX = 1000;
const LONG_STRING_CHARS = 300; // Above this length, deflating saves more than it adds.
// Each call allocates its buffers, so they are no larger than one cell needs.
const DEFLATE_OPTIONS = { windowBits: 10, memLevel: 2, chunkSize: 512 };
const INFLATE_OPTIONS = { windowBits: 10, chunkSize: 2048 };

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
    readSheetRows(parsePart, path, new RowCollector({ getSharedString, isStale }, warnForRow));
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

type SharedStrings = (index: number) => string;

/** Long strings are kept deflated, since each user's list of groups is one. */
async function readSharedStrings(parsePart: ParsePart, path: string): Promise<SharedStrings> {
  const strings: (string | { readonly deflated: string })[] = [];
  const compress = (value: string) =>
    value.length < LONG_STRING_CHARS
      ? value
      : {
          deflated: deflateRawSync(value, DEFLATE_OPTIONS).toString('latin1'),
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
      : inflateRawSync(Buffer.from(entry.deflated, 'latin1'), INFLATE_OPTIONS).toString();
  };
}

/** What all sheets of a workbook share. */
interface WorkbookContext {
  readonly getSharedString: SharedStrings;
  /** The workbook asks to be calculated when it is opened. */
  readonly isStale: boolean;
}

async function* readSheetRows(
  parsePart: ParsePart,
  path: string,
  collector: RowCollector,
): AsyncGenerator<TableRow[]> {
  const handler: XmlHandler = {
    open: (name, attributes) => collector.open(name, attributes),
    close: (name, content) => collector.close(name, content),
  };
  for await (const _ of parsePart(path, handler)) yield collector.takeRows();
}

/** Builds rows from the XML elements of a sheet. */
class RowCollector {
  readonly #workbook: WorkbookContext;
  readonly #warn: Warn;
  readonly #rows: TableRow[] = [];
  readonly #text = createCellTextCollector();
  #cells: string[] = [];
  #line = 0;
  #isHiddenRow = false;
  #column = 0;
  #cellType = '';
  #isFormula = false;

  constructor(workbook: WorkbookContext, warn: Warn) {
    this.#workbook = workbook;
    this.#warn = warn;
  }

  /** The rows that have been completed since the last call. */
  takeRows(): TableRow[] {
    return this.#rows.splice(0);
  }

  open(name: string, { r: reference, t: cellType = 'n', hidden = '', ref: range = '' }: Attributes): void {
    if (name === 'row') {
      this.#line = Number(reference) || this.#line + 1;
      this.#column = -1;
      this.#cells = [];
      this.#isHiddenRow = /1|true/.test(hidden);
    }
    if (name === 'c') {
      this.#column = reference ? parseColumnIndex(reference) : this.#column + 1;
      this.#cellType = cellType;
      this.#isFormula = false;
    }
    if (name === 'f') this.#isFormula = true;
    if (name === 'mergeCell' && spansRows(range)) this.#warn('mergedCells', { range });
  }

  close(name: string, content: string): void {
    if (name === 'c') this.#closeCell();
    else if (name === 'row' && this.#cells.length > 0) this.#closeRow();
    else this.#text.close(name, content);
  }

  #closeCell(): void {
    const { getSharedString, isStale } = this.#workbook;
    const type = this.#cellType;
    const value = this.#text.take();
    // Scripts write formulas without results, or with 0 as a placeholder. An empty result has the type `str`.
    const lacksResult = value === '' && type !== 'str';
    const isPlaceholder = isStale && type === 'n' && value === '0';
    const isUncalculated = this.#isFormula && (lacksResult || isPlaceholder);
    if (isUncalculated) this.#warn('uncalculated', { line: this.#line });
    if (isUncalculated || value === '') return;
    if (!(this.#column >= 0 && this.#column < COLUMNS_MAX))
      throw unreadableError(refusalText('tables.workbook.tooManyColumns', { max: COLUMNS_MAX }));
    this.#cells[this.#column] = decodeCell(type, value, getSharedString);
  }

  #closeRow(): void {
    const line = this.#line;
    if (this.#isHiddenRow) this.#warn('hiddenRows', { line });
    this.#rows.push({ line, cells: Array.from(this.#cells, (cell = '') => cell) });
  }
}

/** `range` is a reference such as `A1:B2`. */
const spansRows = (range: string): boolean => new Set(range.match(/\d+/g)).size > 1;

/** `type` is the cell's `t` attribute. */
function decodeCell(type: string, value: string, getSharedString: SharedStrings): string {
  if (type === 'b') return value === '1' ? 'TRUE' : 'FALSE';
  if (type === 'n') return normalizeCellNumber(value);
  return type === 's' ? getSharedString(Number(value)) : value;
}
