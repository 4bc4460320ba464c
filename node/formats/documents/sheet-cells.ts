/** The cells of an Excel workbook (.xlsx, ECMA-376). */

const SHOWN_DIGITS = 15;
const LETTER_COUNT = 26;
const CODE_BEFORE_A = 64;

/** Joins the runs of a string or cell, without their phonetic guides. */
export function createCellTextCollector() {
  let text = '';
  let beforeLastRun = '';
  return {
    close(name: string, content: string): void {
      if (name === 't' || name === 'v') {
        beforeLastRun = text;
        text += content;
      }
      if (name === 'rPh') text = beforeLastRun;
    },
    take(): string {
      const decoded = text
        .replace(/_x([0-9a-f]{4})_/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
        .replace(/\r\n?/g, '\n');
      text = '';
      return Buffer.from(decoded).toString(); // A substring would keep its whole chunk of XML in memory.
    },
  };
}

/** `C7` → 2. */
export function parseColumnIndex(reference: string): number {
  let column = 0;
  for (const letter of reference.replace(/(?<!\d)\d+$/, ''))
    column = column * LETTER_COUNT + letter.charCodeAt(0) - CODE_BEFORE_A;
  return column - 1;
}

/** Excel stores 17 digits and shows 15: `4711.1000000000004` → `4711.1`. */
export const normalizeCellNumber = (stored: string): string =>
  /^-?\d+(?:\.\d+)?(?:E[+-]?\d+)?$/i.test(stored) && /[.E]/i.test(stored)
    ? String(Number(Number(stored).toPrecision(SHOWN_DIGITS)))
    : stored;
