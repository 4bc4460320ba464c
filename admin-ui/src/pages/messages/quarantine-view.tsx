/** The quarantine of all gateways. */

import { Stack } from '@mantine/core';
import { IconMailCheck } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { capitalise, reasonText } from '#ui/api/reasons.ts';
import type { QuarantineRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { EmptyState, Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { NoResults } from '#ui/components/table-controls.tsx';
import { HOUR_MS } from '#ui/components/time-units.ts';
import { SettingSwitches } from '#ui/pages/system/settings/setting-switches.tsx';
import { CursorTable } from './cursor-table.tsx';
import { DigestCard } from './digest-card.tsx';
import { ActionButtons, quarantineActions, RowActions, useMessageActions } from './message-actions.tsx';
import { messageColumns } from './message-columns.tsx';
import { ChoiceFilter, FilterBar } from './message-filters.tsx';
import { fetchSummaries } from './part-summaries.ts';
import { usePreview } from './preview-dialog.tsx';
import { ResponsibleCard } from './responsible-card.tsx';
import { storedText } from './stored-text.ts';
import { describeRow, type TrackedMessage } from './tracked-message.ts';
import { findChoice, useTrackingUrl } from './tracking-url.ts';
import { gatewayGaps, useCursorPages } from './use-cursor-pages.ts';

const KINDS = [
  'rule',
  'key',
  'password',
  'damaged',
  'decision',
  'sender',
] as const satisfies readonly QuarantineRow['kind'][];
const AGES_HOURS = ['1', '24', '72', '168'] as const;

const ORDERS = (['heldAtMs', 'sender', 'recipients', 'reason'] as const).flatMap(
  (field) => [field, `-${field}`] as const,
);

type Row = TrackedMessage & QuarantineRow;

function quarantineColumns(t: TFunction, rows: readonly Row[] | undefined): Column<Row>[] {
  const commonColumns = messageColumns(t, rows);
  return [
    { ...commonColumns.time, order: 'heldAtMs' },
    commonColumns.direction,
    { ...commonColumns.sender, order: 'sender' },
    { ...commonColumns.recipient, order: 'recipients' },
    {
      label: t('held.why'),
      value({ finding, findingCode, rule: name, reason }) {
        if (finding !== undefined) return capitalise(reasonText(findingCode, finding, t));
        return name === null ? storedText(reason, t) : t('held.byRule', { rule: name });
      },
      order: 'reason',
      fit: 'truncate',
      width: '30%',
    },
    commonColumns.id,
    commonColumns.gateway,
  ];
}

/** Fetches the rows for the filters and the order in the URL. */
function useQuarantinePages() {
  const { t } = useTranslation();
  const { filters, order: urlOrder } = useTrackingUrl();
  const age = findChoice(AGES_HOURS, filters.age);
  const kind = findChoice(KINDS, filters.kind);
  const order = findChoice(ORDERS, urlOrder);
  const { search, rule, from: sender, to: recipient } = filters;
  const request = { search, rule, sender, recipient, kind, order: order ?? '-heldAtMs' };
  const pages = useCursorPages([...trpc.queue.heldEverywhere.pathKey(), request, age], async (page) => {
    const beforeMs = age ? Date.now() - Number(age) * HOUR_MS : null;
    const list = await api.queue.heldEverywhere.query({ ...request, ...page, beforeMs });
    const getSummary = await fetchSummaries(list.rows.map(({ holdId }) => holdId));
    const rows = list.rows.map(
      (row): Row => ({
        ...getSummary(row.holdId),
        ...row,
        id: row.spoolId,
        atMs: row.heldAtMs,
        status: 'quarantined',
      }),
    );
    return { ...list, rows, warnings: gatewayGaps(list, t) };
  });
  return { pages, age, kind, order };
}

export function QuarantineView() {
  const { t } = useTranslation();
  const can = useCan();
  const { isFiltered } = useTrackingUrl();
  const actions = useMessageActions();
  const preview = usePreview();
  const canAct = can('queue.actOnHeld');
  const { pages, age, kind, order } = useQuarantinePages();
  const countByKind = (target: string): number =>
    pages.query.data?.kinds.find((entry) => entry.kind === target)?.mails ?? 0;
  const rowActions = (row: Row) => (
    <>
      {preview.isAvailable(row) && (
        <RowButton size="compact-xs" h={24} onClick={() => preview.open(row)}>
          {t('preview.open')}
        </RowButton>
      )}
      <RowActions
        actions={actions}
        label={describeRow(row, t)}
        available={canAct ? quarantineActions([row]) : []}
        target={{ id: row.holdId, findMessages: () => ({ quarantined: [row] }) }}
      />
    </>
  );
  const bulkActions = (quarantined: readonly Row[], clear: () => void) => (
    <ActionButtons
      actions={actions}
      available={quarantineActions(quarantined)}
      target={{ id: '', findMessages: () => ({ quarantined }), onDone: clear }}
    />
  );
  return (
    <>
      <Surface flush>
        <FilterBar placeholder={t('held.placeholder')} fields={['from', 'to', 'rule']}>
          <ChoiceFilter
            name="kind"
            label={t('held.why')}
            choices={KINDS.filter((choice) => choice === kind || countByKind(choice) > 0)}
            value={kind}
            getLabel={(choice) => `${t(`heldKind.${choice}`)} (${countByKind(choice)})`}
          />
          <ChoiceFilter
            name="age"
            label={t('held.since')}
            choices={AGES_HOURS}
            value={age}
            getLabel={(hours) => t(`held.age.${hours}`)}
          />
        </FilterBar>
        <CursorTable
          name={t('held.page')}
          pages={pages}
          columns={quarantineColumns(t, pages.query.data?.rows)}
          order={order}
          rowKey={(row) => `${row.gateway} ${row.holdId}`}
          empty={
            isFiltered ? (
              <NoResults />
            ) : (
              <EmptyState icon={<IconMailCheck />} title={t('held.none')}>
                {t('held.noneText')}
              </EmptyState>
            )
          }
          rowActions={canAct || can('queue.preview') ? rowActions : undefined}
          bulkActions={canAct && bulkActions}
        />
        {actions.dialog}
        {preview.dialog}
      </Surface>
      <Stack gap="xs">
        {can('queue.responsiblePersons') && <ResponsibleCard />}
        {can('queue.digest') && <DigestCard />}
        <SettingSwitches page="quarantine" folded />
      </Stack>
    </>
  );
}
