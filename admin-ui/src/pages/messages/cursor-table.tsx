/** The table of message tracking. The gateways return its rows a page at a time, each with the cursor of the next. */

import { Group, Stack } from '@mantine/core';
import { keepPreviousData, type QueryKey, useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { type ReactNode, useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { QuarantineList } from '#ui/api/types.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { ExportButton } from '#ui/components/export-button.tsx';
import { fetchByCursor, type PartialRows } from '#ui/components/list-view.ts';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Table, type TableProps } from '#ui/components/table.tsx';
import { Hint } from '#ui/components/text.tsx';
import { useTrackingUrl } from './message-filters.tsx';
import { describeRow, type TrackedMessage } from './tracked-message.ts';

const REFRESH_MS = 10_000;
const PAGE_ROWS = 100; // Bulk actions apply to one page at a time.
const EXPORT_BATCH_ROWS = INPUTS.mails.list.limit.max;
const EXPORT_BATCHES_MAX = 20; // Limits the wait for one file. More rows are split into several files.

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
  if (paging.filterKey !== filterKey) setCursors([]);
  // Go back a page if all messages on the last page have left.
  else if (
    after !== null &&
    !query.isFetching &&
    query.data?.total !== undefined &&
    query.data.rows.length === 0
  )
    setCursors(cursors.slice(0, -1));
  return { query, filterKey, fetchPage, cursors, setCursors };
}

export function GapNotices({ gaps }: { gaps: readonly Gap[] }) {
  if (gaps.length === 0) return null;
  return (
    <Stack gap="xs" px="md" pb="xs">
      {gaps.map(({ title, text }) => (
        <Notice key={title} tone="warn" title={title}>
          {text}
        </Notice>
      ))}
    </Stack>
  );
}

/** Fetches the rows of the first export file. Each file is sorted separately. */
function fetchExportRows<Row>(
  fetchPage: CursorTableProps<Row>['pages']['fetchPage'],
  sort: (rows: readonly Row[]) => readonly Row[],
): Promise<PartialRows<Row>> {
  const fetchBatch = async (after: string | null) => {
    const page = await fetchPage({ after, limit: EXPORT_BATCH_ROWS, isExport: true });
    return {
      ...page,
      warnings: page.warnings.flatMap(({ title, text, isExportComplete }) =>
        isExportComplete ? [] : `${title}. ${text}`,
      ),
    };
  };
  const sortFile = ({ rows, fetchRest, ...file }: PartialRows<Row>): PartialRows<Row> => ({
    ...file,
    rows: sort(rows),
    ...(fetchRest && { fetchRest: () => fetchRest().then(sortFile) }),
  });
  return fetchByCursor(fetchBatch, EXPORT_BATCHES_MAX).then(sortFile);
}

interface CursorTableProps<Row> extends Omit<TableProps<Row>, 'rows' | 'onOpen' | 'openKey' | 'rowLabel'> {
  readonly pages: ReturnType<typeof useCursorPages<CursorPage<Row>>>;
  readonly order: string | undefined;
  /** Shown if there are no matches at all. */
  readonly empty: ReactNode;
  /** Sorts in the browser, where the gateways cannot. */
  sort?(rows: readonly Row[]): readonly Row[];
}

/** Place inside a `<Surface flush>`. */
export function CursorTable<Row extends TrackedMessage>(props: CursorTableProps<Row>) {
  const { pages, order, empty, sort = (rows) => rows, ...table } = props;
  const { query, filterKey, fetchPage, cursors, setCursors } = pages;
  const { t } = useTranslation();
  const { open, change } = useTrackingUrl();
  const footer = useRef<HTMLDivElement>(null);
  const renderPagerButton = (direction: 'previous' | 'next', target: readonly string[] | null) => (
    <RowButton
      disabled={target === null}
      onClick={() => {
        if (target === null || query.isPlaceholderData) return;
        setCursors(target);
        footer.current?.parentElement?.scrollIntoView();
      }}
    >
      {t(`pager.${direction}`)}
    </RowButton>
  );
  return (
    <QueryResult query={query}>
      {({ rows, next, total, warnings }) => {
        const isPaginated = next !== null || cursors.length > 0;
        const count = total ?? (isPaginated ? undefined : rows.length);
        const openRow = rows.find((row) => row.id === open);
        return (
          <>
            <GapNotices gaps={warnings} />
            <div className="sg-wide-table" aria-busy={query.isPlaceholderData}>
              <Table
                {...table}
                rows={sort(rows)}
                rowLabel={(row) => describeRow(row, t)}
                openKey={openRow && table.rowKey(openRow)}
                onOpen={(row) => change({ open: row.id }, { replace: false })}
                order={order ?? ''}
                onOrderChange={(nextOrder) => change({ order: nextOrder || undefined })}
              />
            </div>
            {rows.length === 0 && !isPaginated ? (
              empty
            ) : (
              <div ref={footer} className="sg-table-bar">
                <Hint flex="1 1 auto" role="status">
                  {[
                    count !== undefined && t('pager.total', { count }),
                    rows.length === 0 && next === null && t('tracking.noMore'),
                    isPaginated && t('pager.page', { page: cursors.length + 1 }),
                  ]
                    .filter(Boolean)
                    .join(' · ')}
                </Hint>
                {isPaginated && (
                  <Group gap="xs">
                    {renderPagerButton('previous', cursors.length > 0 ? cursors.slice(0, -1) : null)}
                    {renderPagerButton('next', next === null ? null : [...cursors, next])}
                  </Group>
                )}
                <ExportButton
                  key={filterKey}
                  name={table.name}
                  columns={table.columns}
                  rows={() => fetchExportRows(fetchPage, sort)}
                />
              </div>
            )}
          </>
        );
      }}
    </QueryResult>
  );
}
