/** Fetches the rows of message tracking a page at a time. Each page has the cursor of the next. */

import { keepPreviousData, type QueryKey, useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { QuarantineList } from '#ui/api/types.ts';

const REFRESH_MS = 10_000;
const PAGE_ROWS = 100; // Bulk actions apply to one page at a time.

/** A warning that some rows are missing. */
export interface Gap {
  readonly title: string;
  readonly text: string;
  /** The rows are missing only from the table, not from an export. */
  readonly isExportComplete?: boolean;
}

export interface CursorPage<Row> {
  readonly rows: readonly Row[];
  readonly next: string | null;
  /** The number of matches on all pages. A search of the traces does not know it. */
  readonly total?: number;
  readonly warnings: readonly Gap[];
}

/** Warnings for unreachable gateways, and for those that returned only some rows. */
export const gatewayGaps = (
  { silent: unreachable, partial }: Pick<QuarantineList, 'silent' | 'partial'>,
  t: TFunction,
): Gap[] => [
  ...unreachable.map((name) => ({
    title: t('mails.silent.title', { name }),
    text: t('mails.silent.untilTakeover'),
  })),
  ...partial.map((name) => ({ title: t('mails.partial.title', { name }), text: t('mails.partial.text') })),
];

/** `key` is the query key, including all filters. When it changes, the table returns to the first page. */
export function useCursorPages<Page extends CursorPage<unknown>>(
  key: QueryKey,
  fetchPage: (page: { after: string | null; limit: number; isExport?: true }) => Promise<Page>,
  limit = PAGE_ROWS,
) {
  const { i18n } = useTranslation();
  const filterKey = JSON.stringify(key);
  const [paging, setPaging] = useState({ filterKey, cursors: [] as readonly string[] });
  const setCursors = (cursors: readonly string[]): void => setPaging({ filterKey, cursors });
  const cursors = paging.filterKey === filterKey ? paging.cursors : [];
  const after = cursors.at(-1) ?? null;
  const query = useQuery({
    queryKey: [...key, after, i18n.language],
    queryFn: () => fetchPage({ after, limit }),
    placeholderData: keepPreviousData,
    staleTime: 0, // A previous page may have lost its messages in the meantime.
    // A large page, or a search that ran out of time, is too costly to repeat.
    refetchInterval: ({ state: { data } }) => {
      const hasTimedOut = data?.next && data.rows.length < limit;
      return limit <= PAGE_ROWS && !hasTimedOut ? REFRESH_MS : false;
    },
  });
  const isPageEmpty = !query.isFetching && query.data?.total !== undefined && query.data.rows.length === 0;
  if (paging.filterKey !== filterKey) setCursors([]);
  // Go back a page if all messages on the last page have left.
  else if (after !== null && isPageEmpty) setCursors(cursors.slice(0, -1));
  return { query, filterKey, fetchPage, cursors, setCursors };
}
