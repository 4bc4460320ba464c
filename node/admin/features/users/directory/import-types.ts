/** The import of a file in the admin API: the request, how the file was read, and the result for each row. */

import type { ImportRow, SeatOutcome } from '#node/admin/features/users/users/import-rows.ts';
import type { ColumnRole } from './column-headers.ts';
import type { ImportPreview } from './directory-types.ts';
import type { ImportWarning } from './import-warnings.ts';
import type { ColumnChoices } from './table-layout.ts';

/** The code pages in which European versions of Excel save "CSV". UTF-8 and UTF-16 are detected automatically. */
export const ENCODINGS = [
  'windows-1252',
  'windows-1250',
  'windows-1251',
  'windows-1253',
  'windows-1254',
  'windows-1257',
  'macintosh',
] as const;

export interface ListFile extends ColumnChoices {
  /** CSV, xlsx or LDIF, optionally gzipped. */
  readonly bytes: Uint8Array;
  /** Null to detect it. */
  readonly encoding: (typeof ENCODINGS)[number] | null;
  /** A workbook's sheet. Defaults to the first. */
  readonly sheet?: string | null;
  /** Give each active user in our mail domains a seat. Defaults to false. */
  readonly seats?: boolean;
  /** Keep aliases, groups and attributes in a list. Defaults to true. */
  readonly forRules?: boolean;
}

export interface ImportRequest extends ListFile {
  /** The list's name. If empty, `people` or `groups`, depending on the file. */
  readonly list: string;
  /** Keep entries that are not in the file. */
  readonly isPartial: boolean;
  /** Also return the rows that need no attention. */
  readonly allRows?: boolean;
}

export interface ImportColumn {
  /** 1-based. */
  readonly position: number;
  /** `#3` if the third column has none. */
  readonly header: string;
  readonly role: ColumnRole;
  /** The attribute's name in rules; null for other roles. */
  readonly attribute: string | null;
  /** The column's first value. */
  readonly sample: string;
}

export interface FileDescription {
  readonly format: 'csv' | 'xlsx' | 'ldif';
  /** A workbook's visible sheets. `sheet` is the one that was read. */
  readonly sheets: readonly string[];
  readonly sheet: string | null;
  readonly columns: readonly ImportColumn[];
  /** Assumptions and possible mistakes. They do not prevent the import. */
  readonly warnings: readonly ImportWarning[];
}

/** What importing a file would do, or has done. If no list is kept, `list` is empty and no entries change. */
export interface FileImport extends ImportPreview, FileDescription {
  /** The number of rows with each outcome. Null if no seats were requested, or the file lists groups. */
  readonly seats: Readonly<Record<SeatOutcome, number>> | null;
  /** The first rows, and all that need attention. With `allRows`, all `rowCount` of them. */
  readonly rows: readonly ImportRow[];
  readonly rowCount: number;
}
