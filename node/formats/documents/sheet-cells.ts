/** The cells of an Excel workbook (.xlsx, ECMA-376). */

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
export const parseColumnIndex = (reference: string): number =>
  [...reference.replace(/(?<!\d)\d+$/, '')].reduce((sum, char) => sum * 26 + char.charCodeAt(0) - 64, 0) - 1;

/** Excel stores 17 digits and shows 15: `4711.1000000000004` → `4711.1`. */
export const normalizeCellNumber = (stored: string): string =>
  /^-?\d+(?:\.\d+)?(?:E[+-]?\d+)?$/i.test(stored) && /[.E]/i.test(stored)
    ? String(Number(Number(stored).toPrecision(15)))
    : stored;
