/** Writes the sheets of an Excel workbook (.xlsx) as lines of cells. */

import { createNumberFormat, formatPlainNumber, type NumberFormat } from './number-format.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';
import { createCellTextCollector, parseColumnIndex } from './sheet-cells.ts';
import { COLUMNS_MAX, toCellText } from './table-writer.ts';
import { parseXml } from './xml-parser.ts';

const HEADER_OR_FOOTER = /^(?:odd|even|first)(?:Header|Footer)$/;
/** In a header or footer: a font, a size, a colour, or a field such as the page number. */
const FORMATTING_CODE = /&(?:"[^"]*"|\d{1,2}|K[\dA-F]{6}|[A-Z])/g;
const FORMULA = /^f(?:ormula\d?)?$/;

/** Returns a function that writes a cell, after the separators that lead to it from the previous one. */
export function createCellWriter(
  context: ReaderContext,
): (row: number, column: number, text: string) => void {
  let lastRow = -1;
  let lastColumn = 0;
  return (row, column, text) => {
    if (text === '') return;
    const tabs = row === lastRow ? Math.max(1, column - lastColumn) : column;
    const gap = '\t'.repeat(Math.min(Math.max(0, tabs || 0), COLUMNS_MAX));
    context.write((row === lastRow || lastRow < 0 ? gap : `\n${gap}`) + toCellText(text));
    lastRow = row;
    lastColumn = column;
  };
}

/** The parts that all sheets of a workbook depend on. */
interface WorkbookParts {
  readonly sharedStrings: Buffer;
  readonly styles: Buffer;
  readonly workbook: Buffer;
}

export class WorkbookReader {
  readonly #context: ReaderContext;
  readonly #text = createCellTextCollector();
  readonly #strings: string[] = [];
  readonly #isStringUsed: Uint8Array;
  readonly #formats: NumberFormat[];

  constructor({ sharedStrings, styles, workbook }: WorkbookParts, context: ReaderContext) {
    this.#context = context;
    parseXml(sharedStrings, {
      close: (name, content) =>
        name === 'si' ? this.#strings.push(this.#text.take()) : this.#text.close(name, content),
    });
    this.#isStringUsed = new Uint8Array(this.#strings.length);
    const is1904 = /\bdate1904=["'](?:1|true)/.test(workbook.toString());
    this.#formats = readCellFormats(styles, is1904);
  }

  readSheet(xml: Buffer): void {
    const writeCell = createCellWriter(this.#context);
    const extraText = new Set<string>();
    let row = 0;
    let column = -1;
    let type = 'n';
    let style = 0;
    parseXml(xml, {
      open(name, { r, t = 'n', s, promptTitle, prompt, errorTitle, error }) {
        if (name === 'dataValidation') {
          for (const message of [promptTitle, prompt, errorTitle, error]) if (message) extraText.add(message);
        } else if (name === 'row') {
          row += 1;
          column = -1;
        } else if (name === 'c') {
          column = r ? parseColumnIndex(r) : column + 1;
          type = t;
          style = Number(s ?? 0);
        }
      },
      close: (name, content) => {
        if (name === 'c') writeCell(row, column, this.#formatCell(this.#text.take(), type, style));
        else if (HEADER_OR_FOOTER.test(name)) extraText.add(content.replace(FORMATTING_CODE, ' '));
        else if (FORMULA.test(name))
          for (const [quoted] of content.matchAll(/"[^"]*"/g)) extraText.add(quoted);
        else this.#text.close(name, content);
      },
    });
    this.#context.writeAuxiliary(`\n${[...extraText].map((item) => `${item}\n`).join('')}`);
  }

  /** Writes the strings that no cell uses any longer. */
  end(): void {
    for (const [index, item] of this.#strings.entries())
      if (!this.#isStringUsed[index]) this.#context.writeAuxiliary(`${item}\n`);
  }

  #formatCell(value: string, type: string, style: number): string {
    if (type === 'n') return (this.#formats[style] ?? formatPlainNumber)(value);
    if (type !== 's' || value === '') return value;
    const sharedString = this.#strings[Number(value)];
    if (sharedString === undefined) throw new UnreadableError('damaged');
    this.#isStringUsed[Number(value)] = 1;
    return sharedString;
  }
}

/** The number format of each cell style. */
function readCellFormats(styles: Buffer, is1904: boolean): NumberFormat[] {
  const codes = new Map<string, string>();
  const formats: NumberFormat[] = [];
  let isInCellXfs = false;
  parseXml(styles, {
    open(name, { numFmtId = '', formatCode = '' }) {
      if (name === 'numFmt') codes.set(numFmtId, formatCode);
      if (name === 'cellXfs' || name === 'cellStyleXfs') isInCellXfs = name === 'cellXfs';
      if (name === 'xf' && isInCellXfs)
        formats.push(createNumberFormat(Number(numFmtId), codes.get(numFmtId), is1904));
    },
  });
  return formats;
}
