/** Searches the rows of a list, and selects the page that a request asks for. */

import type { PageRequest } from './admin-request.ts';
import { sortedRows } from './sorted-rows.ts';

export function paginate<T>(
  rows: readonly T[],
  request: { page: number; pageRows: number; order?: string | undefined },
): { rows: T[]; total: number } {
  const offset = request.page * request.pageRows;
  return {
    rows: sortedRows(rows, request.order).slice(offset, offset + request.pageRows),
    total: rows.length,
  };
}

export function matchesSearch(search: string, ...texts: readonly string[]): boolean {
  const searchText = search.toLowerCase();
  return searchText === '' || texts.some((text) => text.toLowerCase().includes(searchText));
}

/** Requests all rows, so that they can be filtered before pagination. */
export const unpaged = <R extends PageRequest>(request: R): R => ({
  ...request,
  page: 0,
  pageRows: Number.MAX_SAFE_INTEGER,
});
