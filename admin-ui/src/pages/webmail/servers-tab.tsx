/** Lists, adds and removes webmail servers. */

import { Group, Stack } from '@mantine/core';
import { IconServer2, IconTrash } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { AT } from '../../api/past.ts';
import type { WebmailServerRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { AddButton, SecondaryButton } from '../../components/buttons.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { formatBytes, RelativeTime } from '../../components/format.tsx';
import { EmptyState, Surface } from '../../components/layout.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Caption, ItemTitle, StatusBadge } from '../../components/text.tsx';
import { ServerDialog } from './server-dialog.tsx';
import { useWebmailServers, WEBMAIL_KEY } from './use-webmail.ts';

export function ServersTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useWebmailServers();
  const [adding, setAdding] = useState(false);
  const [removing, setRemoving] = useState<WebmailServerRow | null>(null);
  const add = can('webmail.addServer') && (
    <AddButton onClick={() => setAdding(true)}>{t('webmail.server.add')}</AddButton>
  );
  return (
    <QueryResult query={query}>
      {(servers) => (
        <>
          {servers.length === 1 && (
            <Notice tone="warn" title={t('webmail.onlyOne.title')}>
              {t('webmail.onlyOne.text')}
            </Notice>
          )}
          <Surface title={t('webmail.servers')} aside={servers.length > 0 && add} flush>
            {servers.map((server) => (
              <Group key={server.name} className="sg-row" justify="space-between" align="flex-start" gap="sm">
                <Stack gap={2} style={{ minWidth: 0 }} flex="1 1 260px">
                  <ItemTitle>{server.name}</ItemTitle>
                  <Caption long>
                    {server.host}:{server.port}
                  </Caption>
                  {AT === null && <ServerHealth server={server} />}
                </Stack>
                {can('webmail.removeServer') && (
                  <SecondaryButton
                    size="xs"
                    leftSection={<IconTrash size={14} aria-hidden />}
                    aria-label={t('webmail.server.removeNamed', { name: server.name })}
                    onClick={() => setRemoving(server)}
                  >
                    {t('webmail.server.remove')}
                  </SecondaryButton>
                )}
              </Group>
            ))}
            {servers.length === 0 && (
              <EmptyState icon={<IconServer2 />} title={t('webmail.noServer.title')} action={add}>
                {t('webmail.noServer.text')}
              </EmptyState>
            )}
          </Surface>
          {adding && <ServerDialog isFirst={servers.length === 0} onClose={() => setAdding(false)} />}
          <ReasonDialog
            opened={removing !== null}
            title={t('webmail.server.remove')}
            explanation={t(servers.length === 1 ? 'webmail.server.removeLast' : 'webmail.server.removeText', {
              name: removing?.name,
            })}
            dangerous
            {...(servers.length === 1 && removing && { word: removing.name })}
            onClose={() => setRemoving(null)}
            onConfirm={(reason) => api.webmail.removeServer.mutate({ name: removing?.name ?? '', reason })}
            success={t('webmail.server.removed', { name: removing?.name })}
            invalidates={[WEBMAIL_KEY]}
          />
        </>
      )}
    </QueryResult>
  );
}

/** A webmail server's health as seen from this gateway. */
function ServerHealth({ server: { health } }: { server: WebmailServerRow }) {
  const { t } = useTranslation();
  if (health === null) return <StatusBadge tone="calm">{t('webmail.health.new')}</StatusBadge>;
  const { problem, seenAtMs, counts, behindSinceMs } = health;
  const facts = counts
    ? [
        t('webmail.health.items', { count: counts.items }),
        t('webmail.health.free', { size: formatBytes(counts.freeBytes) }),
      ]
    : [];
  return (
    <>
      {problem === null ? (
        <StatusBadge tone="good">{t('webmail.health.well')}</StatusBadge>
      ) : (
        <StatusBadge tone="bad" wraps>
          {t(`webmail.problem.${problem.kind}`, { text: problem.text })}
        </StatusBadge>
      )}
      {behindSinceMs !== null && (
        <StatusBadge tone="warn" wraps>
          {t('webmail.health.behind')} <RelativeTime atMs={behindSinceMs} />
        </StatusBadge>
      )}
      {problem !== null && (
        <Caption>
          {seenAtMs === null ? (
            t('webmail.health.never')
          ) : (
            <>
              {t('webmail.health.seen')} <RelativeTime atMs={seenAtMs} />
            </>
          )}
        </Caption>
      )}
      {facts.length > 0 && <Caption>{facts.join(' · ')}</Caption>}
    </>
  );
}
