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
import { ActionButtons, queueActions, RowActions, useMessageActions } from './message-actions.tsx';
import { describeRow, messageColumns, type TrackedMessage, toTrackedMessages } from './message-columns.tsx';
import { ChoiceFilter, FilterBar, findChoice, parseTime, useTrackingUrl } from './message-filters.tsx';
import { unreachableTexts } from './message-row.tsx';
import { findWaitingMessages, type MessageAction } from './waiting-messages.ts';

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

function buildColumns(
  isRejectedOnly: boolean,
  t: TFunction,
  rows?: readonly TrackedMessage[],
): Column<TrackedMessage>[] {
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
  if (!isRejectedOnly)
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

export function SearchView({ isRejectedOnly }: { isRejectedOnly: boolean }) {
  const { t } = useTranslation();
  const can = useCan();
  const { filters, order: urlOrder, isFiltered, change } = useTrackingUrl();
  const actions = useMessageActions();
  const sortIndex = buildColumns(isRejectedOnly, t).findIndex(
    (column) => column.order && column.order === urlOrder?.replace(/^-/, ''),
  );
  const order = sortIndex === -1 ? undefined : urlOrder;
  const isSorted = sortIndex > 0;
  const isOldestFirst = order === 'atMs';
  const { search, from, to, address, rule } = filters;
  const direction = findChoice(DIRECTIONS, filters.direction);
  const encryption = findChoice(PROTECTIONS, migrateValue(filters.left));
  const status = findChoice(STATUSES, migrateValue(filters.status ?? filters.state));
  const request = {
    search,
    from,
    to,
    address,
    rule,
    direction,
    sinceMs: parseTime(filters.since),
    untilMs: parseTime(filters.until),
    order: isOldestFirst ? ('atMs' as const) : undefined,
    ...(isRejectedOnly
      ? { rejected: 'only' as const }
      : { rejected: 'include' as const, encryption, status, server: filters.server }),
  };
  const pages = useCursorPages(
    [...trpc.mails.list.pathKey(), request, isSorted],
    async ({ after, limit, isExport }) => {
      const page = await api.mails.list.query({ ...request, before: after, limit, isExport });
      const rows = toTrackedMessages(page, t, isOldestFirst);
      const warnings = unreachableGaps(page, t);
      if (page.stoppedAtMs !== undefined && (isSorted || rows.length < limit)) {
        const topic = isSorted ? 'mails.sorted' : 'mails.stopped';
        const values = { count: rows.length, time: formatDateTime(page.stoppedAtMs) };
        warnings.push({
          title: t(`${topic}.title`, values),
          text: t(`${topic}.text`, values),
          isExportComplete: true,
        });
      }
      return { rows, next: page.next, warnings };
    },
    isSorted ? SORTED_PAGE_ROWS : PAGE_ROWS,
  );
  const columns = buildColumns(isRejectedOnly, t, pages.query.data?.rows);
  const canUseQueue = can('queue.actOnQueued');
  const availableActions = ({ status: overall, outcomes = [] }: TrackedMessage): MessageAction[] => {
    const hasStatus = (...statuses: string[]): boolean =>
      [overall, ...outcomes.map((outcome) => outcome.status)].some((candidate) =>
        statuses.includes(candidate),
      );
    const available = [
      ...(hasStatus('quarantined') && can('queue.actOnHeld')
        ? (['release', 'bounce', 'delete'] as const)
        : []),
      ...(hasStatus('on-hold') && canUseQueue ? queueActions(true) : []),
      ...(hasStatus('queued', 'deferred') && canUseQueue ? queueActions(false) : []),
    ];
    return ACTIONS.filter((action) => available.includes(action));
  };
  const createTargetFinder = (rows: readonly TrackedMessage[]) => async (action: MessageAction) => {
    const ids = rows.filter((row) => availableActions(row).includes(action)).map(({ id }) => id);
    const found = await findWaitingMessages(action, ids, canUseQueue);
    return { ...found, skipped: found.skipped + rows.length - ids.length };
  };
  const hasActions =
    !isRejectedOnly && pages.query.data?.rows.some((row) => availableActions(row).length > 0);
  const isUnencrypted = encryption === 'unencrypted';
  return (
    <Surface flush>
      <FilterBar
        placeholder={t(isRejectedOnly ? 'tracking.rejectedPlaceholder' : 'mails.placeholder')}
        fields={[
          'from',
          'to',
          'address',
          'rule',
          ...(isRejectedOnly ? [] : (['server'] as const)),
          'since',
          'until',
        ]}
        {...(!isRejectedOnly && {
          more: {
            isSet: encryption !== undefined && !isUnencrypted,
            controls: (
              <ChoiceFilter
                name="left"
                label={t('tracking.protection')}
                choices={PROTECTIONS}
                value={encryption}
                getLabel={(choice) => t(`tracking.encryption.${choice}`)}
              />
            ),
          },
        })}
      >
        <ChoiceFilter
          name="direction"
          label={t('tracking.direction')}
          choices={isRejectedOnly ? DIRECTIONS.slice(0, 2) : DIRECTIONS}
          value={direction}
          getLabel={(choice) => t(`tracking.directions.${choice}`)}
        />
        {!isRejectedOnly && (
          <>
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
          </>
        )}
      </FilterBar>
      <CursorTable
        name={t(isRejectedOnly ? 'nav.page.rejected' : 'mails.title')}
        pages={pages}
        columns={columns}
        order={order}
        rowKey={(row) => row.id}
        sort={(rows) =>
          applyView(rows, columns, {
            search: '',
            filters: {},
            order: isSorted ? `${order?.startsWith('-') ? '-' : ''}${sortIndex}` : '',
          })
        }
        empty={
          <EmptyList
            icon={IconMail}
            topic={isFiltered ? 'mails.notFound' : isRejectedOnly ? 'tracking.noRejections' : 'mails.none'}
          />
        }
        {...(hasActions && {
          isSelectable: (row: TrackedMessage) => availableActions(row).length > 0,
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
              available={ACTIONS.filter((action) =>
                rows.some((row) => availableActions(row).includes(action)),
              )}
              target={{ id: '', findMessages: createTargetFinder(rows), onDone: clear }}
            />
          ),
        })}
      />
      {actions.dialog}
    </Surface>
  );
}
