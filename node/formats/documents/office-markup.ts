/** Turns the XML of Office Open XML (ECMA-376) and OpenDocument into lines and cells. Their element names do not conflict. */
import { formatPlainNumber } from './number-format.ts';
import { FieldCollector } from './office-fields.ts';
import { COLUMNS_MAX, TableWriter } from './table-writer.ts';
import { type Attributes, getAttribute, type XmlHandler } from './xml-parser.ts';

export interface MarkupOutput {
  write(text: string): void;
  /** Text that is not part of a paragraph, such as deleted text, a field code or the value of a property. */
  writeAuxiliary(text: string): void;
  onEmbedded(bytes: Buffer): void;
}

const PARAGRAPHS = new Set(['p', 'h', 'comment', 'Data']);
const TABLES = new Set(['tbl', 'table', 'Table']);
/** These may be anchored in the middle of a word, and may have tables of their own. */
const STORIES = new Set(['txbxContent', 'frame', 'custom-shape', 'note-body', 'annotation', 'Comment']);
const CELLS = new Set(['tc', 'table-cell', 'covered-table-cell', 'Cell']);
const ROWS = new Set(['tr', 'table-row', 'Row']);
const BINARY = new Set(['binary-data', 'binData', 'binaryData']);
/** Word splits them into runs like the text of the paragraph, but they must not be joined with it. */
const FIELD_CODES = new Set(['instrText', 'delInstrText']);
/** Their content is a position, an identifier or a setting. */
const NON_TEXT_ELEMENTS = new Set([
  'posOffset',
  'align',
  'pctWidth',
  'pctHeight',
  'attrName',
  'tableStyleId',
  'formatCode',
  'config-item',
  'col',
  'colOff',
  'row',
  'rowOff',
  'Anchor',
  'note-citation',
]);
const CHARACTERS: Readonly<Record<string, string>> = {
  tab: '\t',
  ptab: '\t',
  br: '\n',
  cr: '\n',
  'line-break': '\n',
  noBreakHyphen: '-',
};
/** `v` holds the rows behind a pivot table, which stay in the file when their sheet is deleted. */
const TEXT_ATTRIBUTES: Readonly<Record<string, readonly string[]>> = {
  docPr: ['descr', 'title'],
  cNvPr: ['descr', 'title'],
  textpath: ['string'],
  sheet: ['name'],
  cacheField: ['name'],
  s: ['v'],
  n: ['v'],
  table: ['name'],
};
const INLINE_ELEMENTS = new Set(['t', 'Data', 'content-control']);
const VALUE_ATTRIBUTES = ['value', 'string-value', 'date-value'];
/** A sheet may show a number of this size rounded, so its stored value is searched too. */
const LONG_NUMBER_MIN = 1e11;

interface Paragraph {
  text: string;
  deletedText: string;
  fieldCodes: string;
}

interface Row {
  /** Word omits the cells that a merged cell covers, and gives its width in grid columns instead. */
  readonly edges: number[];
  nextColumn: number;
}

interface Cell {
  readonly repeats: number;
  /** In a spreadsheet, what is stored rather than shown. */
  readonly value: string | undefined;
  span: number;
  hasText: boolean;
}

/** The body, or a text box, footnote or comment in it. */
interface Story {
  readonly writer: TableWriter;
  readonly paragraphs: Paragraph[];
  /** The edges of the grid columns of each open table. */
  readonly grids: number[][];
  readonly rows: Row[];
  readonly cells: Cell[];
  /** Written after the current paragraph. */
  notes: string;
}

const createStory = (output: (text: string) => void): Story => ({
  writer: new TableWriter(output),
  paragraphs: [],
  grids: [],
  rows: [],
  cells: [],
  notes: '',
});

const readCount = (attributes: Attributes, name: string): number =>
  Math.min(Math.max(0, Number.parseInt(getAttribute(attributes, name) ?? '', 10) || 0), COLUMNS_MAX);

/** The forms in which a sheet hides the digits of a long number: `###`, `4.11E+15`, `4,010,232,137` and `(401) 023-2137`. */
const isObscured = (shown: string): boolean =>
  /^(?:#+|[\d.,]+E\+?\d+|\d{1,3}(?:[,'’]\d{3})+(?:\.0+)?|\(\d+\)[\d -]+)$/i.test(shown);

class OfficeMarkupHandler implements XmlHandler {
  readonly #output: MarkupOutput;
  readonly #elements: { readonly name: string; readonly isInline: boolean; looseText: string }[] = [];
  readonly #outerStories: Story[] = [];
  readonly #fields = new FieldCollector({
    writeSelection: (text) => this.#addText(text),
    writeField: (lines) => this.#addNote(lines),
    writeProperty: (lines) => this.#addAuxiliaryText(lines),
  });
  #story: Story;
  #auxiliaryText = '';

  constructor(output: MarkupOutput) {
    this.#output = output;
    this.#story = createStory((text) => output.write(text));
  }

  open(name: string, attributes: Attributes, prefix: string): void {
    const parent = this.#elements.at(-1)?.name ?? '';
    if (PARAGRAPHS.has(name)) this.#story.paragraphs.push({ text: '', deletedText: '', fieldCodes: '' });
    else if (STORIES.has(name)) this.#openStory();
    else if (name === 's' && prefix === 'text') this.#addText(' ');
    else if (Object.hasOwn(CHARACTERS, name) && !/^tab(?:s|Lst)$/.test(parent))
      this.#addText(CHARACTERS[name]!);
    else this.#openTablePart(name, attributes);
    this.#fields.open(name, attributes, parent);
    if (Object.hasOwn(TEXT_ATTRIBUTES, name))
      for (const key of TEXT_ATTRIBUTES[name]!) this.#addAuxiliaryText(getAttribute(attributes, key) ?? '');
    const isInline = INLINE_ELEMENTS.has(name) || (prefix === 'text' && !NON_TEXT_ELEMENTS.has(name));
    // Excel's XML format has HTML elements inside `Data`.
    const isRichText = this.#elements.at(-1)?.isInline === true && /^(?:Font|[BIUS]|Su[bp])$/.test(name);
    this.#elements.push({ name, isInline: isInline || isRichText, looseText: '' });
  }

  text(text: string): void {
    const element = this.#elements.at(-1);
    const paragraph = this.#story.paragraphs.at(-1);
    if (!element) return;
    if (paragraph && element.isInline) {
      this.#addText(text.replace(/[\r\n]\s*/g, ' '));
      if (paragraph.deletedText !== '') paragraph.deletedText += '\n';
      if (paragraph.fieldCodes !== '') paragraph.fieldCodes += '\n';
    } else if (paragraph && element.name === 'delText') paragraph.deletedText += text;
    else if (paragraph && FIELD_CODES.has(element.name)) paragraph.fieldCodes += text;
    else element.looseText += text;
  }

  close(name: string): void {
    const looseText = this.#elements.pop()?.looseText ?? '';
    const isWritten = this.#fields.close(name, looseText);
    if (BINARY.has(name)) this.#output.onEmbedded(Buffer.from(looseText, 'base64'));
    else if (looseText !== '' && !isWritten && !NON_TEXT_ELEMENTS.has(name))
      this.#addAuxiliaryText(looseText);
    const { writer, rows } = this.#story;
    if (PARAGRAPHS.has(name)) this.#closeParagraph();
    else if (STORIES.has(name)) this.#story = this.#outerStories.pop() ?? this.#story;
    else if (CELLS.has(name)) this.#closeCell(name);
    else if (ROWS.has(name)) writer.endRow(rows.pop()?.edges);
    else if (TABLES.has(name)) {
      this.#story.grids.pop();
      writer.setDepth(writer.depth - 1);
      this.#flushAuxiliaryText();
    }
  }

  #addText(text: string): void {
    const paragraph = this.#story.paragraphs.at(-1);
    if (!paragraph) return;
    paragraph.text += text;
    this.#fields.text(text);
  }

  #addNote(lines: string, story = this.#story): void {
    if (story.paragraphs.length > 0) story.notes += lines;
    else story.writer.writeNote(lines);
  }

  #addAuxiliaryText(text: string): void {
    if (text.trim() !== '') this.#auxiliaryText += `${text.trim()}\n`;
    this.#flushAuxiliaryText();
  }

  /** Does nothing inside a paragraph or a table of the body, which the text would interrupt. */
  #flushAuxiliaryText(): void {
    const { paragraphs, writer } = this.#outerStories[0] ?? this.#story;
    if (paragraphs.length > 0 || writer.depth > 0) return;
    this.#output.writeAuxiliary(this.#auxiliaryText);
    this.#auxiliaryText = '';
  }

  #openStory(): void {
    const outer = this.#story;
    this.#outerStories.push(outer);
    this.#story = createStory((lines) => this.#addNote(lines, outer));
  }

  #openTablePart(name: string, attributes: Attributes): void {
    const { writer, grids, rows, cells } = this.#story;
    const row = rows.at(-1);
    const grid = grids.at(-1) ?? [];
    if (TABLES.has(name)) {
      grids.push([0]);
      writer.setDepth(writer.depth + 1);
    } else if (name === 'gridCol') grid.push((grid.at(-1) ?? 0) + (readCount(attributes, 'w') || 1));
    else if (ROWS.has(name)) rows.push({ edges: [], nextColumn: 0 });
    else if (row && CELLS.has(name)) this.#openCell(name, attributes, row);
    else if (row && name === 'gridBefore' && row.edges.length === 0)
      row.nextColumn = readCount(attributes, 'val');
    else if (name === 'gridSpan' && cells.length > 0 && this.#isInCellProperties())
      cells.at(-1)!.span = readCount(attributes, 'val') || 1;
  }

  /** False for a tracked change, which has the cell's earlier properties further down. */
  #isInCellProperties(): boolean {
    return this.#elements.at(-1)?.name === 'tcPr' && this.#elements.at(-2)?.name === 'tc';
  }

  #openCell(name: string, attributes: Attributes, row: Row): void {
    const { writer, grids, cells } = this.#story;
    const grid = grids.at(-1) ?? [];
    if (name === 'tc') row.edges.push(grid[row.nextColumn] ?? (grid.at(-1) ?? 0) + row.nextColumn);
    const skipped = name === 'Cell' ? readCount(attributes, 'Index') - 1 - row.nextColumn : 0;
    if (skipped > 0) {
      writer.endCell(skipped);
      row.nextColumn += skipped;
    }
    cells.push({
      repeats: readCount(attributes, 'number-columns-repeated') || 1,
      value: VALUE_ATTRIBUTES.map((key) => getAttribute(attributes, key)).find(Boolean),
      span: 1 + readCount(attributes, 'MergeAcross'),
      hasText: false,
    });
  }

  #closeCell(name: string): void {
    const { writer, rows, cells } = this.#story;
    const row = rows.at(-1);
    const cell = row && cells.pop();
    if (!row || !cell) return;
    if (!cell.hasText) writer.write(formatPlainNumber(cell.value ?? ''));
    writer.endCell(cell.repeats);
    if (name === 'Cell' && cell.span > 1) writer.endCell(cell.span - 1);
    row.nextColumn += cell.span;
  }

  #closeParagraph(): void {
    const story = this.#story;
    const paragraph = story.paragraphs.pop();
    if (!paragraph) return;
    this.#fields.text('\n');
    const { text } = paragraph;
    const cell = story.cells.at(-1);
    // A shape in OpenDocument has its paragraphs directly inside the one in which it is anchored.
    if (text !== '' && story.paragraphs.length > 0) story.notes += `${text}\n`;
    else if (text !== '' && !(cell?.value && isObscured(text))) {
      story.writer.write(`${text}\n`);
      if (cell) cell.hasText = true;
      if (cell?.value && Math.abs(Number(cell.value)) >= LONG_NUMBER_MIN)
        this.#addAuxiliaryText(formatPlainNumber(cell.value));
    }
    if (story.paragraphs.length === 0) {
      story.writer.writeNote(story.notes);
      story.notes = '';
    }
    const deletedText = paragraph.deletedText.replace(/\n+/g, '\n').trim();
    // In a table, auxiliary text would come too long after its label.
    if (cell && deletedText !== '') this.#addNote(`${deletedText}\n`);
    else this.#addAuxiliaryText(deletedText);
    this.#addAuxiliaryText(paragraph.fieldCodes.replace(/\n+/g, '\n'));
  }
}

export const createOfficeMarkupHandler = (output: MarkupOutput): XmlHandler =>
  new OfficeMarkupHandler(output);
