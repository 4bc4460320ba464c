/**
 * A cursor-paginated list for the queue and the quarantine of all gateways, with server-side sorting and export. `silent` lists
 * unreachable gateways, and `partial` those that returned only some rows.
 */
import { Group } from '@mantine/core';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { type ReactNode, useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { QuarantineList } from '../../api/types.ts';
import { RowButton } from '../../components/buttons.tsx';
import { ExportButton } from '../../components/export-button.tsx';
import { type Column, fetchByCursor } from '../../components/list-view.ts';
import { Notice } from '../../components/notice.tsx';
import { Hint } from '../../components/text.tsx';

const REFRESH_MS = 10_000;
const PAGE_ROWS = 100; // Quarantined messages are acted on one page at a time.
const BATCH_ROWS = 2_000; // The gateways' maximum page size.
const BATCHES_MAX = 50; // Per export file. Enough for a queue that has been stuck for a day.

type Gaps = Pick<QuarantineList, 'silent' | 'partial'>;

interface List<Row> extends Gaps {
  readonly rows: readonly Row[];
  readonly next: string | null;
  readonly total: number;
}

/** `key` is the query key, including all filters. When it changes, the list returns to the first page. */
export function useCursorPages<Page extends List<unknown>>(
  key: readonly unknown[],
  fetchPage: (page: { after: string | null; limit: number }) => Promise<Page>,
) {
  const filterKey = JSON.stringify(key);
  const [paging, setPaging] = useState({ filterKey, cursors: [] as readonly string[] });
  const setCursors = (cursors: readonly string[]): void => setPaging({ filterKey, cursors });
  const cursors = paging.filterKey === filterKey ? paging.cursors : [];
  const after = cursors.at(-1) ?? null;
  const query = useQuery({
    queryKey: [...key, after],
    queryFn: () => fetchPage({ after, limit: PAGE_ROWS }),
    placeholderData: keepPreviousData,
    staleTime: 0, // A previous page may have lost its messages in the meantime.
    refetchInterval: REFRESH_MS,
  });
  if (paging.filterKey !== filterKey) setCursors([]);
  // Go back a page if all messages on the last page have left.
  else if (after !== null && !query.isFetching && query.data?.rows.length === 0)
    setCursors(cursors.slice(0, -1));
  return {
    query,
    pages: { filterKey, fetchPage, cursors, setCursors, isLoadingPage: query.isPlaceholderData },
  };
}

export type CursorPages<Row> = ReturnType<typeof useCursorPages<List<Row>>>['pages'];

const gapsOf = ({ silent: unreachable, partial }: Gaps, t: TFunction): (readonly [string, string])[] => [
  ...unreachable.map((name) => [t('mails.silent.title', { name }), t('mails.silent.untilTakeover')] as const),
  ...partial.map((name) => [t('mails.partial.title', { name }), t('mails.partial.text')] as const),
];

export function GapNotices({ list }: { list: Gaps }) {
  const { t } = useTranslation();
  return gapsOf(list, t).map(([title, text]) => (
    <Notice key={title} tone="warn" title={title}>
      {text}
    </Notice>
  ));
}

interface CursorListProps<Row> {
  readonly name: string;
  readonly list: List<Row>;
  readonly pages: CursorPages<Row>;
  readonly columns: readonly Column<Row>[];
  /** The returned element needs a `key`. */
  renderRow(row: Row): ReactNode;
}

/** Place inside a `<Surface flush>`. */
export function CursorList<Row>({ name, list, pages, columns, renderRow }: CursorListProps<Row>) {
  const { t } = useTranslation();
  const footer = useRef<HTMLDivElement>(null);
  const { filterKey, fetchPage, cursors, setCursors, isLoadingPage } = pages;
  const { rows, next, total } = list;
  if (rows.length === 0) return null;
  const batch = async (after: string | null) => {
    const page = await fetchPage({ after, limit: BATCH_ROWS });
    return { ...page, gaps: gapsOf(page, t).map((sentences) => sentences.join('. ')) };
  };
  const button = (direction: 'previous' | 'next', to: readonly string[] | null) => (
    <RowButton
      disabled={to === null}
      onClick={() => {
        if (to === null || isLoadingPage) return;
        setCursors(to);
        footer.current?.parentElement?.scrollIntoView();
      }}
    >
      {t(`pager.${direction}`)}
    </RowButton>
  );
  const isLong = next !== null || cursors.length > 0;
  return (
    <>
      {rows.map(renderRow)}
      <Group ref={footer} className="sg-row" py={6} gap="sm" justify="flex-end">
        <Hint flex="1 1 auto" role="status">
          {t('pager.total', { count: total })}
          {isLong && ` · ${t('pager.page', { page: cursors.length + 1 })}`}
        </Hint>
        {isLong && (
          <Group gap="xs">
            {button('previous', cursors.length > 0 ? cursors.slice(0, -1) : null)}
            {button('next', next === null ? null : [...cursors, next])}
          </Group>
        )}
        <ExportButton
          key={filterKey}
          name={name}
          columns={columns}
          rows={() => fetchByCursor(batch, BATCHES_MAX)}
        />
      </Group>
    </>
  );
}
