/** Writes the sheets of an Excel workbook (.xlsx) as lines of cells. */
import { type ReaderContext, UnreadableError } from './reader-context.ts';
import { createCellTextCollector, normalizeCellNumber, parseColumnIndex } from './sheet-cells.ts';
import { parseXml } from './xml-parser.ts';

const COLUMNS_MAX = 16_384;

/** Writes integers in full, and applies a format that only adds zeros and separators, such as `000-00-0000`. */
export function formatCellNumber(stored: string, format = ''): string {
  const text =
    /[.e]/i.test(stored) && Number.isInteger(Number(stored))
      ? String(Number(stored))
      : normalizeCellNumber(stored);
  const mask = format.replace(/["\\]/g, '');
  const zeros = mask.replaceAll(/[^0]/g, '').length;
  if (
    !/^\d+$/.test(text) ||
    !/^0[0 ./-]{2,40}0$/.test(mask) ||
    /^0+\.0+$/.test(format) ||
    text.length > zeros
  )
    return text;
  const digits = [...text.padStart(zeros, '0')];
  return mask.replace(/0/g, () => digits.shift()!);
}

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
    context.write((row === lastRow || lastRow < 0 ? gap : `\n${gap}`) + text.replace(/[\t\r\n]+/g, ' '));
    lastRow = row;
    lastColumn = column;
  };
}

interface WorkbookReader {
  readSheet(xml: Buffer): void;
  /** Writes the strings that no cell uses any longer. */
  end(): void;
}

export function createWorkbookReader(
  sharedStrings: Buffer,
  styles: Buffer,
  context: ReaderContext,
): WorkbookReader {
  const text = createCellTextCollector();
  const strings: string[] = [];
  parseXml(sharedStrings, {
    close: (name, content) => (name === 'si' ? strings.push(text.take()) : text.close(name, content)),
  });
  const isUsed = new Uint8Array(strings.length);
  const formats = readCellFormats(styles);

  function formatCell(value: string, type: string, style: number): string {
    if (type === 'n') return formatCellNumber(value, formats[style]);
    if (type !== 's' || value === '') return value;
    if (strings[Number(value)] === undefined) throw new UnreadableError('damaged');
    isUsed[Number(value)] = 1;
    return strings[Number(value)]!;
  }

  return {
    readSheet(xml) {
      const writeCell = createCellWriter(context);
      const extraText = new Set<string>();
      let row = 0;
      let column = -1;
      let type = 'n';
      let style = 0;
      parseXml(xml, {
        open(name, { r, t = 'n', s }) {
          if (name === 'row') {
            row += 1;
            column = -1;
          }
          if (name === 'c') {
            column = r ? parseColumnIndex(r) : column + 1;
            type = t;
            style = Number(s ?? 0);
          }
        },
        close(name, content) {
          if (name === 'c') writeCell(row, column, formatCell(text.take(), type, style));
          else if (/^(?:odd|even|first)(?:Header|Footer)$/.test(name))
            extraText.add(content.replace(/&(?:"[^"]*"|\d{1,2}|K[\dA-F]{6}|[A-Z])/g, ' '));
          else if (/^f(?:ormula\d?)?$/.test(name))
            for (const [quoted] of content.matchAll(/"[^"]*"/g)) extraText.add(quoted);
          else text.close(name, content);
        },
      });
      context.writeAuxiliary(`\n${[...extraText].map((item) => `${item}\n`).join('')}`);
    },
    end() {
      for (const [index, item] of strings.entries()) if (!isUsed[index]) context.writeAuxiliary(`${item}\n`);
    },
  };
}

/** The number format of each cell style, unless it is a built-in one. */
function readCellFormats(styles: Buffer): (string | undefined)[] {
  const codes = new Map<string, string>();
  const formats: (string | undefined)[] = [];
  let isInCellXfs = false;
  parseXml(styles, {
    open(name, { numFmtId = '', formatCode = '' }) {
      if (name === 'numFmt') codes.set(numFmtId, formatCode);
      if (name === 'cellXfs' || name === 'cellStyleXfs') isInCellXfs = name === 'cellXfs';
      if (name === 'xf' && isInCellXfs) formats.push(codes.get(numFmtId));
    },
  });
  return formats;
}
