/** The views that search the traces: all messages, or only the rejected ones. */

import { IconLockOpen, IconMail } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { MessagePage, MessageRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { EmptyList, Surface } from '#ui/components/layout.tsx';
import { applyView, type Column } from '#ui/components/list-view.ts';
import { CursorTable, type Gap, useCursorPages } from './cursor-table.tsx';
import {
  ActionButtons,
  ON_HOLD_ACTIONS,
  QUEUED_ACTIONS,
  RowActions,
  useMessageActions,
} from './message-actions.tsx';
import { describeRow, messageColumns, type TrackedMessage, toTrackedMessages } from './message-columns.tsx';
import { ChoiceFilter, FilterBar, findChoice, parseTime, useTrackingUrl } from './message-filters.tsx';
import { unreachableTexts } from './message-row.tsx';
import { findWaitingMessages, type MessageAction } from './waiting-messages.ts';

type View = 'all' | 'rejected';

const PAGE_ROWS = 50;
const SORTED_PAGE_ROWS = 500; // The server sorts by time only. Other orders sort this many rows locally.

const DIRECTIONS = INPUTS.mails.list.direction;
const PROTECTIONS = [
  'unencrypted',
  'encrypted',
  'smime',
  'openpgp',
  'pdf',
  'webmail',
  'tls',
  'by-sender',
  'signed',
] as const;
const STATUSES = [
  'delivered',
  'partly-delivered',
  'processing',
  'queued',
  'deferred',
  'on-hold',
  'quarantined',
  'bounced',
  'recalled',
  'deleted',
] as const satisfies readonly MessageRow['status'][];
const ACTIONS = ['release', 'retry', 'resume', 'hold', 'bounce', 'delete'] as const;

/** The values of `state` and `left` in older links. */
const LEGACY_VALUES: Readonly<Record<string, string>> = {
  'in-line': 'processing',
  held: 'quarantined',
  returned: 'bounced',
  sending: 'deferred',
  sent: 'delivered',
  clear: 'unencrypted',
  untouched: 'unencrypted',
};
const migrateValue = (value = ''): string => LEGACY_VALUES[value] ?? value;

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
  const actionProps = useActionProps(actions, rows);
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

/** The filters in the URL that have a fixed set of values. */
function useChoices() {
  const { filters } = useTrackingUrl();
  return {
    direction: findChoice(DIRECTIONS, filters.direction),
    protection: findChoice(PROTECTIONS, migrateValue(filters.left)),
    status: findChoice(STATUSES, migrateValue(filters.status ?? filters.state)),
  };
}

function useSearchPages(view: View, { order, localOrder }: Sorting) {
  const { t } = useTranslation();
  const { search, from, to, address, rule, since, until, server } = useTrackingUrl().filters;
  const { direction, protection, status } = useChoices();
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
      const rows = toTrackedMessages(page, t, isOldestFirst);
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

function hasStatus({ status, outcomes = [] }: TrackedMessage, wanted: MessageRow['status']): boolean {
  return status === wanted || outcomes.some((outcome) => outcome.status === wanted);
}

/** The table's props for selecting messages and acting on them. Null if no row of the page has an action. */
function useActionProps(
  actions: ReturnType<typeof useMessageActions>,
  pageRows: readonly TrackedMessage[] = [],
) {
  const { t } = useTranslation();
  const can = useCan();
  const canUseQueue = can('queue.actOnQueued');
  const availableActions = (row: TrackedMessage): MessageAction[] => {
    const available = [
      ...(hasStatus(row, 'quarantined') && can('queue.actOnHeld')
        ? (['release', 'bounce', 'delete'] as const)
        : []),
      ...(hasStatus(row, 'on-hold') && canUseQueue ? ON_HOLD_ACTIONS : []),
      ...((hasStatus(row, 'queued') || hasStatus(row, 'deferred')) && canUseQueue ? QUEUED_ACTIONS : []),
    ];
    return ACTIONS.filter((action) => available.includes(action));
  };
  const isSelectable = (row: TrackedMessage): boolean => availableActions(row).length > 0;
  const createTargetFinder = (rows: readonly TrackedMessage[]) => async (action: MessageAction) => {
    const ids = rows.filter((row) => availableActions(row).includes(action)).map(({ id }) => id);
    const found = await findWaitingMessages(action, ids, canUseQueue);
    return { ...found, skipped: found.skipped + rows.length - ids.length };
  };
  if (!pageRows.some(isSelectable)) return null;
  return {
    isSelectable,
    rowActions: (row: TrackedMessage) => (
      <RowActions
        isMenuOnly
        actions={actions}
        label={describeRow(row, t)}
        available={availableActions(row)}
        target={{ id: row.id, findMessages: createTargetFinder([row]) }}
      />
    ),
    bulkActions: (rows: readonly TrackedMessage[], clear: () => void) => (
      <ActionButtons
        actions={actions}
        available={ACTIONS.filter((action) => rows.some((row) => availableActions(row).includes(action)))}
        target={{ id: '', findMessages: createTargetFinder(rows), onDone: clear }}
      />
    ),
  };
}

function MessageFilterBar() {
  const { t } = useTranslation();
  const { change } = useTrackingUrl();
  const { protection, status } = useChoices();
  const isUnencrypted = protection === 'unencrypted';
  return (
    <FilterBar
      placeholder={t('mails.placeholder')}
      fields={['from', 'to', 'address', 'rule', 'server', 'since', 'until']}
      more={{
        isSet: protection !== undefined && !isUnencrypted,
        controls: (
          <ChoiceFilter
            name="left"
            label={t('tracking.protection')}
            choices={PROTECTIONS}
            value={protection}
            getLabel={(choice) => t(`tracking.encryption.${choice}`)}
          />
        ),
      }}
    >
      <DirectionFilter choices={DIRECTIONS} />
      <ChoiceFilter
        name="status"
        replaces="state"
        label={t('list.state')}
        choices={STATUSES}
        value={status}
        getLabel={(choice) => t(`messageStatus.${choice}`)}
      />
      <RowButton
        variant={isUnencrypted ? 'filled' : 'default'}
        aria-pressed={isUnencrypted}
        leftSection={<IconLockOpen size={15} aria-hidden />}
        onClick={() => change({ left: isUnencrypted ? undefined : 'unencrypted' })}
      >
        {t('tracking.encryption.unencrypted')}
      </RowButton>
    </FilterBar>
  );
}

function RejectionFilterBar() {
  const { t } = useTranslation();
  return (
    <FilterBar
      placeholder={t('tracking.rejectedPlaceholder')}
      fields={['from', 'to', 'address', 'rule', 'since', 'until']}
    >
      <DirectionFilter choices={DIRECTIONS.filter((direction) => direction !== 'internal')} />
    </FilterBar>
  );
}

function DirectionFilter({ choices }: { choices: readonly (typeof DIRECTIONS)[number][] }) {
  const { t } = useTranslation();
  const { direction } = useChoices();
  return (
    <ChoiceFilter
      name="direction"
      label={t('tracking.direction')}
      choices={choices}
      value={direction}
      getLabel={(choice) => t(`tracking.directions.${choice}`)}
    />
  );
}
