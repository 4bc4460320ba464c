/** Message tracking: searches processed messages by sender, recipient and id. */
import { Group, SegmentedControl, Stack } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { IconMail } from '@tabler/icons-react';
import { useInfiniteQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { MessagePage, MessageRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { ExportButton } from '../../components/export-button.tsx';
import { SearchField, SortSelect } from '../../components/fields.tsx';
import { EmptyState, PageHeader, Surface } from '../../components/layout.tsx';
import { ButtonLink } from '../../components/links.tsx';
import { applyView, type Column, fetchByCursor, type PartialRows } from '../../components/list-view.ts';
import { MoreButton, Pager } from '../../components/lists.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { LoadingSkeleton } from '../../components/query-result.tsx';
import { BodyText } from '../../components/text.tsx';
import { MessageFilterFields, type MessageFilters, toQueryFilters } from './message-filters.tsx';
import { describeProtection, MessageItem, messageColumns, UnreachableNotice } from './message-row.tsx';

const DEBOUNCE_MS = 250;
const REFRESH_MS = 10_000;
const PAGE_ROWS = 25;
const STATES = ['', 'in-line', 'held', 'returned', 'sending', 'sent', 'deleted'] as const;
const ORDERS = [
  'atMs',
  '-atMs',
  'sender',
  '-sender',
  'recipients',
  '-recipients',
  'state',
  '-state',
] as const;

const route = getRouteApi('/mails');

export function MessagesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const search = route.useSearch();
  const navigate = route.useNavigate();
  const { search: words = '', state: _, order: urlOrder, ...urlFilters } = search;
  const [criteria, setCriteria] = useState({ words, filters: urlFilters as MessageFilters });
  const [isOpen, setOpen] = useState(Object.keys(urlFilters).length > 0);
  const [debounced] = useDebouncedValue(criteria, DEBOUNCE_MS);
  useEffect(() => {
    const filters = Object.entries(debounced.filters).filter(([, text]) => text !== '');
    void navigate({
      search: (previous) => ({
        search: debounced.words || undefined,
        state: previous.state,
        order: previous.order,
        ...Object.fromEntries(filters),
      }),
      replace: true,
    });
  }, [debounced, navigate]);
  const state = STATES.find((s) => s !== '' && s === search.state) as MessageRow['state'] | undefined;
  const order = ORDERS.find((one) => one === urlOrder);
  // The server sorts only within one response, so a large one is fetched and paginated here.
  const isSorted = order !== undefined && !order.endsWith('atMs');
  const fetchPage = (before: string | null, limit: number) =>
    api.mails.list.query({
      ...toQueryFilters(debounced.filters),
      search: debounced.words,
      state: state ?? null,
      order,
      before,
      limit,
    });
  const searchKey = JSON.stringify([debounced, state, order]);
  const [paging, setPaging] = useState({ searchKey, page: 0 });
  const query = useInfiniteQuery({
    queryKey: ['mails', 'search', searchKey],
    queryFn: ({ pageParam }) => fetchPage(pageParam, isSorted ? RESPONSE_ROWS_MAX : PAGE_ROWS),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next,
    refetchInterval: !isSorted && REFRESH_MS,
  });
  const rows = query.data?.pages.flatMap((page) => page.rows) ?? [];
  const page = paging.searchKey === searchKey && paging.page * PAGE_ROWS < rows.length ? paging.page : 0;
  const columns: Column<MessageRow>[] = [
    ...messageColumns(t, 'atMs'),
    { label: t('list.state'), value: (row) => t(`mailState.${row.state}`), order: 'state' },
    { label: t('list.details'), value: (row) => describeProtection(row, t).join(', ') },
  ];
  const isFiltered = Object.values(debounced.filters).some((text) => text !== '');
  const hasCriteria = debounced.words !== '' || state !== undefined || isFiltered;
  return (
    <>
      <PageHeader
        title={t('mails.title')}
        lead={t('mails.lead')}
        actions={
          can('queue.heldEverywhere') && (
            <ButtonLink variant="default" to="/mails/held">
              {t('held.page')}
            </ButtonLink>
          )
        }
      />
      <Stack gap="md">
        <Group gap="md" align="flex-end">
          <SearchField
            flex="4 1 260px"
            placeholder={t('mails.placeholder')}
            value={criteria.words}
            onChange={(next) => setCriteria({ ...criteria, words: next })}
          />
          <SortSelect
            columns={columns}
            value={order ?? ''}
            onChange={(value) =>
              void navigate({ search: (old) => ({ ...old, order: value || undefined }), replace: true })
            }
          />
          <SecondaryButton aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {t(isOpen ? 'mailFilter.less' : 'mailFilter.more')}
          </SecondaryButton>
        </Group>
        {isOpen && (
          <MessageFilterFields
            filters={criteria.filters}
            change={(changes) => setCriteria({ ...criteria, filters: { ...criteria.filters, ...changes } })}
          />
        )}
        <div className="sg-scroll-x">
          <SegmentedControl
            aria-label={t('mails.stateFilter')}
            value={state ?? ''}
            onChange={(value) =>
              void navigate({ search: (old) => ({ ...old, state: value || undefined }), replace: true })
            }
            data={STATES.map((s) => ({ value: s, label: s === '' ? t('mails.every') : t(`mailState.${s}`) }))}
          />
        </div>
        <ErrorNotice error={query.error} />
        <UnreachableNotice
          silent={query.data?.pages.flatMap(({ silent: unreachable }) => unreachable) ?? []}
          isOldestFirst={order === 'atMs'}
        />
        {isSorted && query.hasNextPage && (
          <Notice tone="warn" title={t('mails.sorted.title', { count: rows.length })}>
            {t('mails.sorted.text')}
          </Notice>
        )}
        <Surface flush>
          {query.isLoading && <LoadingSkeleton />}
          {(isSorted ? rows.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS) : rows).map((row) => (
            <MessageItem key={row.spoolId} row={row} />
          ))}
          {rows.length === 0 && query.hasNextPage && !isSorted && (
            <BodyText p="md">{t('mails.lookOn')}</BodyText>
          )}
          {rows.length === 0 && query.isSuccess && !query.hasNextPage && (
            <EmptyState
              icon={<IconMail />}
              title={hasCriteria ? t('mails.notFound.title') : t('mails.none.title')}
            >
              {hasCriteria ? t('mails.notFound.text') : t('mails.none.text')}
            </EmptyState>
          )}
        </Surface>
        {!isSorted && <MoreButton label={t('more')} query={query} />}
        {rows.length > 0 && (
          <Group gap="sm" justify="flex-end">
            {isSorted && (
              <Pager
                page={page}
                total={rows.length}
                pageRows={PAGE_ROWS}
                onPage={(to) => setPaging({ searchKey, page: to })}
              />
            )}
            <ExportMessages
              key={searchKey}
              fetchPage={fetchPage}
              columns={columns}
              order={isSorted ? order : ''}
            />
          </Group>
        )}
      </Stack>
    </>
  );
}

const RESPONSE_ROWS_MAX = 1_000; // The server's maximum page size.
const EXPORT_RESPONSES_MAX = 20; // Limits an export's wait to a few seconds. More results are split into several files.

interface ExportMessagesProps {
  fetchPage(before: string | null, limit: number): Promise<MessagePage>;
  readonly columns: readonly Column<MessageRow>[];
  /** The sort order, or empty to sort by time. The server applies other orders only within each response. */
  readonly order: string;
}

function ExportMessages({ fetchPage, columns, order }: ExportMessagesProps) {
  const { t } = useTranslation();
  const batch = async (before: string | null) => {
    const page = await fetchPage(before, RESPONSE_ROWS_MAX);
    const missing = page.silent.filter(({ hasCopy }) => !hasCopy);
    return {
      ...page,
      gaps: missing.map(({ name }) => `${t('mails.silent.title', { name })}. ${t('mails.silent.missing')}`),
    };
  };
  const columnOrder = order.replace(/\w+/, (field) =>
    String(columns.findIndex((column) => column.order === field)),
  );
  const sorted = ({ rows, rest, ...some }: PartialRows<MessageRow>): PartialRows<MessageRow> => ({
    ...some,
    rows: applyView(rows, columns, { search: '', filters: {}, order: columnOrder }),
    ...(rest && { rest: () => rest().then(sorted) }),
  });
  return (
    <ExportButton
      name={t('mails.title')}
      columns={columns}
      rows={() => fetchByCursor(batch, EXPORT_RESPONSES_MAX).then(sorted)}
    />
  );
}
