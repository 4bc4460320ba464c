/** Describes the columns of a list, and searches, filters and sorts its rows. */
import type { ReactNode } from 'react';
import { toWallTime } from './time-zone.ts';

export type Cell = string | number | null;

export interface Column<Row> {
  /** The translated label, used as the CSV header and the filter's name. */
  readonly label: string;
  /** Must be translated, because the search matches against it. */
  value(row: Row): Cell;
  /** The value is a Unix time in milliseconds. */
  readonly isTime?: boolean;
  /** The column has few distinct values, so the list can be filtered by it. */
  readonly filter?: boolean;
  /** The column's sort key, for lists that the server sorts. */
  readonly order?: string;
  /** The cell's content, if it is more than the value. */
  render?(row: Row): ReactNode;
  /** The column is only searched, filtered and exported. */
  readonly hidden?: boolean;
  /** Text wraps anywhere, or only between words, or is kept on one line, cut off with an ellipsis, or aligned as a number. */
  readonly fit?: 'words' | 'nowrap' | 'truncate' | 'number';
  /** A CSS width, such as `30%`. */
  readonly width?: string;
}

export interface ListView {
  readonly search: string;
  /** The required value of each filtered column, by label. */
  readonly filters: Readonly<Record<string, string>>;
  /** A column index, prefixed with `-` for descending. Empty keeps the original order. */
  readonly order: string;
}

export function cellText<Row>(column: Column<Row>, row: Row): string {
  const value = column.value(row) ?? '';
  return column.isTime && typeof value === 'number' ? toWallTime(value).replace('T', ' ') : String(value);
}

export function applyView<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  { search, filters, order }: ListView,
): readonly Row[] {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const matching = rows.filter(
    (row) => matchesFilters(row, columns, filters) && containsWords(row, columns, words),
  );
  const sortColumn = order === '' ? undefined : columns[Math.abs(Number(order))];
  return sortColumn ? matching.sort(compareBy(sortColumn, order.startsWith('-'))) : matching;
}

function matchesFilters<Row>(
  row: Row,
  columns: readonly Column<Row>[],
  filters: ListView['filters'],
): boolean {
  return columns.every(
    (column) => !Object.hasOwn(filters, column.label) || filters[column.label] === cellText(column, row),
  );
}

/** Every word must occur in some column. */
function containsWords<Row>(row: Row, columns: readonly Column<Row>[], words: readonly string[]): boolean {
  if (words.length === 0) return true;
  const cellTexts = columns.map((column) => cellText(column, row).toLowerCase());
  return words.every((word) => cellTexts.some((text) => text.includes(word)));
}

/** Empty cells sort last in both directions. */
function compareBy<Row>(column: Column<Row>, isDescending: boolean): (a: Row, b: Row) => number {
  const sign = isDescending ? -1 : 1;
  const { compare } = new Intl.Collator(undefined, { numeric: true });
  return (a, b) => {
    const left = column.value(a);
    const right = column.value(b);
    if (left === null || right === null) return Number(left === null) - Number(right === null);
    if (typeof left === 'number' && typeof right === 'number') return sign * (left - right);
    return sign * compare(String(left), String(right));
  };
}
