/** Reads the roots that Mozilla trusts for a purpose from a CSV report of the Common CA Database (CCADB). */

import { DAY_MS, SECOND_MS } from '#domain/kernel/time-units.ts';
import type { RootPurpose } from '#domain/pki/certificates/public-roots.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { parseCsvRows } from '#node/admin/server/api/read-table.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import { type ListEntry, malformedAt } from './certdata.ts';

const PEM = /^\s*'?-----BEGIN CERTIFICATE-----([\sA-Za-z0-9+/=]+)-----END CERTIFICATE-----\s*'?\s*$/;

const PEM_HEADING = /^PEM( Info)?$/i;
const TRUST_BITS_HEADING = /^Trust Bits$/i;

const REPORTS = {
  smime: { name: 'S/MIME', dateHeading: /^Distrust\b.*\b(S\/?MIME|E-?mail)\b/i, trustBit: /\bEmail\b/i },
  tls: { name: 'TLS', dateHeading: /^Distrust\b.*\bTLS\b/i, trustBit: /\bWebsites\b/i },
};

/** -1 if no cell matches. */
const findColumn = (cells: readonly string[], heading: RegExp): number =>
  cells.findIndex((cell) => heading.test(cell.trim()));

/**
 * Accepts the report for this purpose, and the full report, which has a `Trust Bits` column. The report for the other
 * purpose lacks the date column and is rejected. Throws AdminRefusal.
 */
export function readCcadbReport(text: string, purpose: RootPurpose): ListEntry[] {
  const report = REPORTS[purpose];
  const rows = parseCsvRows(text).filter(({ cells }) => cells.some((cell) => cell.trim() !== ''));
  const headerRow = rows.findIndex(({ cells }) => findColumn(cells, PEM_HEADING) !== -1);
  const headings = rows[headerRow]?.cells ?? [];
  const pemColumn = findColumn(headings, PEM_HEADING);
  const dateColumn = findColumn(headings, report.dateHeading);
  const trustBitsColumn = findColumn(headings, TRUST_BITS_HEADING);
  if (dateColumn === -1) {
    throw new AdminRefusal('malformed', 'roots.unknownFormat', { purpose: report.name });
  }
  // The CCADB quotes even empty cells, so a quoted report that ends in a comma was truncated before its last date.
  if (text.includes('After Date"') && text.endsWith(','))
    throw malformedAt(rows.at(-1)!.line, refusalText('roots.incompleteRow'));
  return rows.slice(headerRow + 1).flatMap(({ line, cells }) => {
    if (cells.length <= Math.max(pemColumn, dateColumn, trustBitsColumn))
      throw malformedAt(line, refusalText('roots.incompleteRow'));
    if (trustBitsColumn !== -1 && !report.trustBit.test(cells[trustBitsColumn]!)) return [];
    const [, base64] = PEM.exec(cells[pemColumn]!) ?? [];
    if (!base64) throw malformedAt(line, refusalText('roots.pemExpected'));
    return [
      {
        line,
        der: Buffer.from(base64, 'base64'),
        distrustAfter: parseEndOfDay(cells[dateColumn]!.trim(), line),
      },
    ];
  });
}

function parseEndOfDay(text: string, line: number): number | null {
  if (text === '') return null;
  const day = text.replace(/[./]/g, '-');
  const start = /^\d{4}-\d\d-\d\d$/.test(day) ? Date.parse(day) : Number.NaN;
  if (Number.isNaN(start) || !new Date(start).toISOString().startsWith(day))
    throw malformedAt(line, refusalText('roots.dateFormat', { value: text.slice(0, 40) }));
  return start + DAY_MS - SECOND_MS;
}
