/** The views that search the traces: all messages, or only the rejected ones. */

import { IconMail } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { MessagePage } from '#ui/api/types.ts';
import { formatDateTime } from '#ui/components/format.tsx';
import { EmptyList, Surface } from '#ui/components/layout.tsx';
import { applyView, type Column } from '#ui/components/list-view.ts';
import { CursorTable } from './cursor-table.tsx';
import { useMessageActions } from './message-actions.tsx';
import { messageColumns } from './message-columns.tsx';
import { MessageFilterBar, RejectionFilterBar, useChoiceFilters } from './search-filters.tsx';
import { type TrackedMessage, toTrackedMessages } from './tracked-message.ts';
import { parseTime, useTrackingUrl } from './tracking-url.ts';
import { unreachableTexts } from './unreachable-notice.tsx';
import { type Gap, useCursorPages } from './use-cursor-pages.ts';
import { useSearchActions } from './use-search-actions.tsx';

type View = 'all' | 'rejected';

const PAGE_ROWS = 50;
const SORTED_PAGE_ROWS = 500; // The server sorts by time only. Other orders sort this many rows locally.

function buildColumns(view: View, t: TFunction, rows?: readonly TrackedMessage[]): Column<TrackedMessage>[] {
  const { time, direction, sender, recipient, protection, status, rule, details, id, gateway } =
    messageColumns(t, rows);
  const reply = { label: t('list.answer'), value: (row: TrackedMessage) => row.rejection?.reply ?? null };
  const client = { label: t('tracking.client'), value: (row: TrackedMessage) => row.rejection?.peer ?? null };
  const envelope = [
    { ...time, order: 'atMs' },
    { ...direction, order: 'direction' },
    { ...sender, order: 'sender' },
    { ...recipient, order: 'recipients' },
  ];
  if (view === 'all')
    return [
      ...envelope,
      { ...protection, order: 'protection' },
      { ...status, order: 'state' },
      { ...rule, order: 'rule' },
      details,
      id,
      gateway,
    ];
  return [
    ...envelope,
    { ...client, order: 'client', fit: 'nowrap' },
    { ...reply, order: 'reply', fit: 'truncate', width: '22%' },
    { ...rule, value: ({ rules }) => rules[0] ?? null, order: 'rule', width: '9%' },
    { ...status, hidden: true },
    gateway,
  ];
}

function unreachableGaps({ silent: unreachable }: MessagePage, t: TFunction): Gap[] {
  return unreachable.map((gateway) => ({
    ...unreachableTexts(gateway, t),
    isExportComplete: gateway.hasCopy,
  }));
}

export function SearchView({ view }: { view: View }) {
  const { t } = useTranslation();
  const { isFiltered } = useTrackingUrl();
  const actions = useMessageActions();
  const sorting = useSorting(view);
  const pages = useSearchPages(view, sorting);
  const rows = pages.query.data?.rows;
  const columns = buildColumns(view, t, rows);
  const actionProps = useSearchActions(actions, rows);
  const unfilteredTopic = view === 'all' ? 'mails.none' : 'tracking.noRejections';
  return (
    <Surface flush>
      {view === 'all' ? <MessageFilterBar /> : <RejectionFilterBar />}
      <CursorTable
        name={t(view === 'all' ? 'mails.title' : 'nav.page.rejected')}
        pages={pages}
        columns={columns}
        order={sorting.order}
        rowKey={(row) => row.id}
        sort={(unsorted) =>
          applyView(unsorted, columns, { search: '', filters: {}, order: sorting.localOrder })
        }
        empty={<EmptyList icon={IconMail} topic={isFiltered ? 'mails.notFound' : unfilteredTopic} />}
        {...(view === 'all' && actionProps)}
      />
      {actions.dialog}
    </Surface>
  );
}

interface Sorting {
  /** The order in the URL, if a column has it. */
  readonly order: string | undefined;
  /** The order for `applyView`. Empty if the server sorts, which it does for the first column. */
  readonly localOrder: string;
}

function useSorting(view: View): Sorting {
  const { t } = useTranslation();
  const { order } = useTrackingUrl();
  const index = buildColumns(view, t).findIndex(
    (column) => column.order && column.order === order?.replace(/^-/, ''),
  );
  if (index === -1) return { order: undefined, localOrder: '' };
  const sign = order?.startsWith('-') ? '-' : '';
  return { order, localOrder: index === 0 ? '' : `${sign}${index}` };
}

function useSearchPages(view: View, { order, localOrder }: Sorting) {
  const { t } = useTranslation();
  const { search, from, to, address, rule, since, until, server } = useTrackingUrl().filters;
  const { direction, protection, status } = useChoiceFilters();
  const isSortedLocally = localOrder !== '';
  const isOldestFirst = order === 'atMs';
  const request = {
    search,
    from,
    to,
    address,
    rule,
    direction,
    sinceMs: parseTime(since),
    untilMs: parseTime(until),
    order: isOldestFirst ? ('atMs' as const) : undefined,
    ...(view === 'all'
      ? { rejected: 'include' as const, encryption: protection, status, server }
      : { rejected: 'only' as const }),
  };
  return useCursorPages(
    [...trpc.mails.list.pathKey(), request, isSortedLocally],
    async ({ after, limit, isExport }) => {
      const page = await api.mails.list.query({ ...request, before: after, limit, isExport });
      const rows = toTrackedMessages(page, t, { isOldestFirst });
      const warnings = unreachableGaps(page, t);
      if (page.stoppedAtMs !== undefined && (isSortedLocally || rows.length < limit)) {
        const topic = isSortedLocally ? 'mails.sorted' : 'mails.stopped';
        const values = { count: rows.length, time: formatDateTime(page.stoppedAtMs) };
        warnings.push({
          title: t(`${topic}.title`, values),
          text: t(`${topic}.text`, values),
          isExportComplete: true,
        });
      }
      return { rows, next: page.next, warnings };
    },
    isSortedLocally ? SORTED_PAGE_ROWS : PAGE_ROWS,
  );
}
