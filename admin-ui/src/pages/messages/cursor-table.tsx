/** The table of message tracking, with its paging buttons and its export. */

import { Group, Stack } from '@mantine/core';
import { type ReactNode, useRef } from 'react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { ExportButton } from '#ui/components/export-button.tsx';
import { fetchByCursor, type PartialRows } from '#ui/components/list-export.ts';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Table, type TableProps } from '#ui/components/table.tsx';
import { Hint } from '#ui/components/text.tsx';
import { describeRow, type TrackedMessage } from './tracked-message.ts';
import { useTrackingUrl } from './tracking-url.ts';
import type { CursorPage, Gap, useCursorPages } from './use-cursor-pages.ts';

const EXPORT_BATCH_ROWS = INPUTS.mails.list.limit.max;
const EXPORT_BATCHES_MAX = 20; // Limits the wait for one file. More rows are split into several files.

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
  const { query, filterKey, fetchPage, cursors } = pages;
  const { t } = useTranslation();
  const { open, change } = useTrackingUrl();
  return (
    <QueryResult query={query}>
      {(page) => {
        const { rows, next, warnings } = page;
        const openRow = rows.find((row) => row.id === open);
        const hasNoMatches = rows.length === 0 && next === null && cursors.length === 0;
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
            {hasNoMatches ? (
              empty
            ) : (
              <Footer pages={pages} page={page}>
                <ExportButton
                  key={filterKey}
                  name={table.name}
                  columns={table.columns}
                  rows={() => fetchExportRows(fetchPage, sort)}
                />
              </Footer>
            )}
          </>
        );
      }}
    </QueryResult>
  );
}

interface FooterProps<Row> extends Pick<CursorTableProps<Row>, 'pages'> {
  readonly page: CursorPage<Row>;
  readonly children: ReactNode;
}

/** The number of matches, and the buttons for the previous and the next page. */
function Footer<Row>({ pages, page: { rows, next, total }, children }: FooterProps<Row>) {
  const { query, cursors, setCursors } = pages;
  const { t } = useTranslation();
  const footer = useRef<HTMLDivElement>(null);
  const isPaginated = next !== null || cursors.length > 0;
  const count = total ?? (isPaginated ? undefined : rows.length);
  const status = [
    count !== undefined && t('pager.total', { count }),
    rows.length === 0 && next === null && t('tracking.noMore'),
    isPaginated && t('pager.page', { page: cursors.length + 1 }),
  ];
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
    <div ref={footer} className="sg-table-bar">
      <Hint flex="1 1 auto" role="status">
        {status.filter(Boolean).join(' · ')}
      </Hint>
      {isPaginated && (
        <Group gap="xs">
          {renderPagerButton('previous', cursors.length > 0 ? cursors.slice(0, -1) : null)}
          {renderPagerButton('next', next === null ? null : [...cursors, next])}
        </Group>
      )}
      {children}
    </div>
  );
}
