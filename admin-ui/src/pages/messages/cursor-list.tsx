/** Queue and hold of all gateways: sorted there, given page by page, and saved as a file. */
import { Group } from '@mantine/core';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { type ReactNode, useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { QuarantineList } from '../../api/types.ts';
import { RowButton } from '../../components/buttons.tsx';
import { ExportButton } from '../../components/export-button.tsx';
import { fetchByCursor } from '../../components/fetch-pages.ts';
import type { Column } from '../../components/list-view.ts';
import { Notice } from '../../components/notice.tsx';
import { Hint } from '../../components/text.tsx';

const REFRESH_MS = 10_000;
const PAGE_ROWS = 100; // Held mails are acted on a page at a time.
const BATCH_ROWS = 2_000; // The gateways give no more at once.
const BATCHES_MAX = 50; // Of one file: a queue that has been stuck for a day.

type Gaps = Pick<QuarantineList, 'silent' | 'partial'>;

interface List<Row> extends Gaps {
  readonly rows: readonly Row[];
  readonly next: string | null;
  readonly total: number;
}

/** `key`: of the query, with all that is asked for; when it changes, the first page is shown. */
export function useWaitingPages<Found extends List<unknown>>(
  key: readonly unknown[],
  fetchPage: (page: { after: string | null; limit: number }) => Promise<Found>,
) {
  const asked = JSON.stringify(key);
  const [turned, setTurned] = useState({ asked, places: [] as readonly string[] });
  const turn = (places: readonly string[]): void => setTurned({ asked, places });
  const places = turned.asked === asked ? turned.places : [];
  const after = places.at(-1) ?? null;
  const query = useQuery({
    queryKey: [...key, after],
    queryFn: () => fetchPage({ after, limit: PAGE_ROWS }),
    placeholderData: keepPreviousData,
    staleTime: 0, // A page that is turned back to may have lost its mails.
    refetchInterval: REFRESH_MS,
  });
  if (turned.asked !== asked) turn([]);
  // The mails of the last page have all left.
  else if (after !== null && !query.isFetching && query.data?.rows.length === 0) turn(places.slice(0, -1));
  return { query, pages: { asked, fetchPage, places, turn, isTurning: query.isPlaceholderData } };
}

export type WaitingPages<Row> = ReturnType<typeof useWaitingPages<List<Row>>>['pages'];

const gapsOf = ({ silent, partial }: Gaps, t: TFunction): (readonly [string, string])[] => [
  ...silent.map((name) => [t('mails.silent.title', { name }), t('mails.silent.untilTakeover')] as const),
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

interface WaitingRowsProps<Row> {
  readonly name: string;
  readonly list: List<Row>;
  readonly pages: WaitingPages<Row>;
  readonly columns: readonly Column<Row>[];
  /** With a key. */
  line(row: Row): ReactNode;
}

/** Stands inside a `<Surface flush>`. */
export function WaitingRows<Row>({ name, list, pages, columns, line }: WaitingRowsProps<Row>) {
  const { t } = useTranslation();
  const foot = useRef<HTMLDivElement>(null);
  const { asked, fetchPage, places, turn, isTurning } = pages;
  const { rows, next, total } = list;
  if (rows.length === 0) return null;
  const batch = async (after: string | null) => {
    const found = await fetchPage({ after, limit: BATCH_ROWS });
    return { ...found, gaps: gapsOf(found, t).map((words) => words.join('. ')) };
  };
  const button = (way: 'previous' | 'next', to: readonly string[] | null) => (
    <RowButton
      disabled={to === null}
      onClick={() => {
        if (to === null || isTurning) return;
        turn(to);
        foot.current?.parentElement?.scrollIntoView();
      }}
    >
      {t(`pager.${way}`)}
    </RowButton>
  );
  const isLong = next !== null || places.length > 0;
  return (
    <>
      {rows.map(line)}
      <Group ref={foot} className="sg-row" py={6} gap="sm" justify="flex-end">
        <Hint flex="1 1 auto" role="status">
          {t('pager.total', { count: total })}
          {isLong && ` · ${t('pager.page', { page: places.length + 1 })}`}
        </Hint>
        {isLong && (
          <Group gap="xs">
            {button('previous', places.length > 0 ? places.slice(0, -1) : null)}
            {button('next', next === null ? null : [...places, next])}
          </Group>
        )}
        <ExportButton
          key={asked}
          name={name}
          columns={columns}
          rows={() => fetchByCursor(batch, BATCHES_MAX)}
        />
      </Group>
    </>
  );
}
