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
import { dialogTexts, ReasonButton } from '#ui/components/form-dialog.tsx';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Hint } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { AlertHistory } from './alert-history.tsx';
import { AlertList } from './alert-text.tsx';
import { ChannelDialog } from './channel-dialog.tsx';
import { type Channel, ChannelTable } from './channel-table.tsx';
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
