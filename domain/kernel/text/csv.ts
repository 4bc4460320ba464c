/** Writes CSV (RFC 4180) for spreadsheets. */

/** Makes spreadsheets read the file as UTF-8. */
export const CSV_BOM = '\ufeff';

/** A cell that a spreadsheet would evaluate as a formula gets a leading apostrophe. */
const formatCell = (text: string): string =>
  `"${text.replace(/^(?=[=+\-@\t\r])/, "'").replaceAll('"', '""')}"`;

export const csvLine = (cells: readonly string[]): string => `${cells.map(formatCell).join(',')}\r\n`;
