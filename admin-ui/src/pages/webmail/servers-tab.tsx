/** Lists, adds and removes webmail servers. */

import { Stack } from '@mantine/core';
import { IconServer2 } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { VIEWED_AT } from '#ui/api/past.ts';
import { WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import type { WebmailServerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatBytes, Time } from '#ui/components/format.tsx';
import { EmptyList } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { Caption, StatusBadge } from '#ui/components/text.tsx';
import { BuiltInCard } from './built-in-card.tsx';
import { ServerDialog } from './server-dialog.tsx';
import { useWebmailServers } from './use-webmail.ts';

export function ServersTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useWebmailServers();
  const [adding, setAdding] = useState(false);
  const addButton = can('webmail.addServer') && (
    <AddButton onClick={() => setAdding(true)}>{t('webmail.server.add')}</AddButton>
  );
  const isLast = query.data?.length === 1;
  const rowButtons = ({ name, isBuiltIn, health }: WebmailServerRow): RowButtonSpec[] => [
    {
      label: t('webmail.server.remove'),
      ariaLabel: t('webmail.server.removeNamed', { name }),
      shown: can('webmail.removeServer') && !(isBuiltIn && !health?.problem),
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          title={t('webmail.server.remove')}
          explanation={t(isLast ? 'webmail.server.removeLast' : 'webmail.server.removeText', { name })}
          dangerous
          confirmationText={isLast ? name : undefined}
          onClose={close}
          onConfirm={(reason) => api.webmail.removeServer.mutate({ name, reason })}
          success={t('webmail.server.removed', { name })}
          invalidates={WEBMAIL_QUERIES}
        />
      ),
    },
  ];
  return (
    <QueryResult query={query}>
      {(servers) => (
        <>
          {VIEWED_AT === null && can('webmail.builtIn') && <BuiltInCard />}
          {servers.length === 1 && (
            <Notice tone="warn" title={t('webmail.onlyOne.title')}>
              {t(servers[0]?.isBuiltIn ? 'webmail.onlyOne.builtIn' : 'webmail.onlyOne.text')}
            </Notice>
          )}
          <DataTable
            title={t('webmail.servers')}
            name={t('webmail.servers')}
            aside={servers.length > 0 && addButton}
            rows={servers}
            columns={[
              { label: t('list.name'), value: (row) => row.name },
              { label: t('list.address'), value: (row) => `${row.host}:${row.port}` },
              ...(VIEWED_AT === null ? [healthColumn(t, servers)] : []), // Health is not in the event log.
            ]}
            rowKey={(row) => row.name}
            rowButtons={rowButtons}
            empty={<EmptyList icon={IconServer2} topic="webmail.noServer" action={addButton} />}
          />
          {adding && <ServerDialog servers={servers} onClose={() => setAdding(false)} />}
        </>
      )}
    </QueryResult>
  );
}

const healthColumn = (t: TFunction, servers: readonly WebmailServerRow[]): Column<WebmailServerRow> => ({
  label: t('list.state'),
  value: ({ health }) =>
    health?.problem
      ? t(`webmail.problem.${health.problem.kind}`, { text: health.problem.text })
      : t(health ? 'webmail.health.well' : 'webmail.health.new'),
  render: (row) => (
    <Stack gap={2}>
      <ServerHealth server={row} servers={servers} />
    </Stack>
  ),
});

/** A webmail server's health as seen from this gateway. */
function ServerHealth({
  server: { name, health },
  servers,
}: {
  server: WebmailServerRow;
  servers: readonly WebmailServerRow[];
}) {
  const { t } = useTranslation();
  if (health === null) return <StatusBadge tone="calm">{t('webmail.health.new')}</StatusBadge>;
  const { problem, seenAtMs, counts, behindSinceMs } = health;
  const details = counts
    ? [
        t('webmail.health.items', { count: counts.items }),
        t('webmail.health.free', { size: formatBytes(counts.freeBytes) }),
      ]
    : [];
  const healthyPeers = servers.filter((other) => other.name !== name && other.health?.problem === null);
  // `hasAllOf` names the servers whose data this one has fully replicated.
  const isInSync = healthyPeers.every((other) => health.hasAllOf?.includes(other.name));
  return (
    <>
      {problem === null ? (
        <StatusBadge tone="good">{t('webmail.health.well')}</StatusBadge>
      ) : (
        <StatusBadge tone="bad" wraps>
          {t(`webmail.problem.${problem.kind}`, { text: problem.text })}
        </StatusBadge>
      )}
      {problem === null && behindSinceMs === null && healthyPeers.length > 0 && (
        <StatusBadge tone={isInSync ? 'good' : 'calm'}>
          {t(isInSync ? 'webmail.health.inSync' : 'webmail.health.copying')}
        </StatusBadge>
      )}
      {behindSinceMs !== null && (
        <StatusBadge tone="warn" wraps>
          {t('webmail.health.behind')} <Time atMs={behindSinceMs} />
        </StatusBadge>
      )}
      {problem !== null && (
        <Caption>
          {seenAtMs === null ? (
            t('webmail.health.never')
          ) : (
            <>
              {t('webmail.health.seen')} <Time atMs={seenAtMs} />
            </>
          )}
        </Caption>
      )}
      {details.length > 0 && <Caption>{details.join(' · ')}</Caption>}
    </>
  );
}
