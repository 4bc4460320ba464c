/** The active alerts, the alert channels, and the history of alerts and incidents. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { SETTINGS_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton, RowButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { dialogTexts, ReasonButton } from '#ui/components/form-dialog.tsx';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { BodyText, Hint, LongText, RowTitle, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { AlertLink, AlertList, alertText } from './alert-text.tsx';
import { type Channel, ChannelDialog, ChannelTable } from './channel.tsx';
import { OtherGatewaysNotice } from './other-gateways.tsx';

const REFRESH_MS = 15_000;

const LINK_REFRESH_MS = 5_000; // A change takes effect after a restart.

export function AlertsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<Channel | 'new' | null>(null);
  const query = useQuery(trpc.alarms.channels.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
  const addButton = can('alarms.setChannel') ? (
    <AddButton onClick={() => setEditing('new')}>{t('alarms.add')}</AddButton>
  ) : undefined;
  return (
    <>
      <PageHeader title={t('alarms.title')} lead={t('alarms.lead')} actions={addButton} />
      <Stack gap="lg">
        {can('status.overview') && <ActiveAlerts />}
        {can('alarms.history') && <OtherGatewaysNotice topic="alerts" />}
        <Surface title={t('alarms.channels')} flush>
          <QueryResult query={query}>
            {(rows) => <ChannelTable channels={rows} onEdit={setEditing} />}
          </QueryResult>
        </Surface>
        {can('alarms.pageUrl') && <AlertLinkUrl />}
        {can('alarms.history') && <AlertHistory />}
      </Stack>
      {editing !== null && (
        <ChannelDialog
          channel={editing === 'new' ? null : editing}
          existingChannels={query.data ?? []}
          onClose={() => setEditing(null)}
        />
      )}
    </>
  );
}

/** The alerts that the menu counts. */
function ActiveAlerts() {
  const query = useQuery(trpc.status.overview.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
  return (
    <QueryResult query={query}>
      {({ alarms: alerts }) => <AlertList alerts={alerts} currentPage="/system/alarms" />}
    </QueryResult>
  );
}

type PastAlert = Awaited<ReturnType<typeof api.alarms.history.query>>[number];

/** This gateway's alerts and the cluster's incidents, newest first. */
function AlertHistory() {
  const { t } = useTranslation();
  const query = useQuery(trpc.alarms.history.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
  const stateLabel = ({ endedAtMs, severity, isIncident }: PastAlert): string =>
    isIncident ? t('alarms.state.incident') : t(`alarms.state.${endedAtMs === null ? severity : 'ended'}`);
  const stateTone = ({ endedAtMs, severity, isIncident }: PastAlert): Tone => {
    if (endedAtMs !== null && !isIncident) return 'none';
    return severity === 'red' ? 'bad' : 'warn';
  };
  const alertKey = (row: PastAlert): string => `${row.sinceMs} ${row.code} ${row.sentence}`;
  const [openKey, setOpenKey] = useState<string>();
  const openRow = query.data?.find((row) => alertKey(row) === openKey);
  return (
    <Surface title={t('alarms.history')} flush>
      <QueryResult query={query}>
        {(rows) => (
          <DataTable<PastAlert>
            bare
            name={t('alarms.history')}
            rows={rows}
            columns={[
              {
                label: t('alarms.column.what'),
                value: (row) => alertText(row, t).summary,
                fit: 'truncate',
                width: '45%',
              },
              badgeColumn(t('alarms.column.state'), stateLabel, stateTone),
              { label: t('alarms.column.since'), value: (row) => row.sinceMs, isTime: true },
              { label: t('alarms.column.until'), value: (row) => row.endedAtMs, isTime: true },
              { label: t('alarms.column.code'), value: (row) => row.code, filter: true, fit: 'nowrap' },
            ]}
            rowKey={alertKey}
            onOpen={(row) => setOpenKey(alertKey(row))}
            openKey={openKey}
            empty={<BodyText p="md">{t('alarms.noHistory')}</BodyText>}
          />
        )}
      </QueryResult>
      {openRow && (
        <SidePanel title={openRow.code} onClose={() => setOpenKey(undefined)}>
          <StatusBadge tone={stateTone(openRow)}>{stateLabel(openRow)}</StatusBadge>
          <RowTitle long>{alertText(openRow, t).summary}</RowTitle>
          {(openRow.endedAtMs === null || openRow.isIncident) && (
            <LongText>
              {alertText(openRow, t).advice} <AlertLink page={openRow.page} />
            </LongText>
          )}
        </SidePanel>
      )}
    </Surface>
  );
}

/** Where links in alerts lead, with an offer to change that to the address in the browser. */
function AlertLinkUrl() {
  const { t } = useTranslation();
  const can = useCan();
  const { data, error } = useQuery(
    trpc.alarms.pageUrl.queryOptions(undefined, { refetchInterval: LINK_REFRESH_MS }),
  );
  if (!data) return <ErrorNotice error={error} />;
  const url = location.origin;
  async function updateUrl(reason: string): Promise<void> {
    const { kind, problem } = await api.settings.changeSystem.mutate({
      entries: [{ name: 'alarms.pageUrl', value: url }],
      reason,
    });
    if (problem !== '') toast(problem, 'warn');
    else if (kind === 'restarting') toast(t('settings.restarting.title'));
  }
  return (
    <Group gap="sm">
      <Hint long>{t('alarms.link.current', { url: data.url })}</Hint>
      {URL.parse(data.url)?.origin !== url && can('settings.changeSystem') && (
        <ReasonButton
          button={<RowButton>{t('alarms.link.action')}</RowButton>}
          {...dialogTexts(t, 'alarms.link', { url })}
          onConfirm={updateUrl}
          invalidates={[...SETTINGS_QUERIES, trpc.alarms.pageUrl]}
        />
      )}
    </Group>
  );
}
