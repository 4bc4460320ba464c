/** The column that shows a webmail server's health, as seen from this gateway. */

import { Stack } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { WebmailServerRow } from '#ui/api/types.ts';
import { formatBytes, Time } from '#ui/components/format.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { Caption, StatusBadge } from '#ui/components/text.tsx';

export const healthColumn = (
  t: TFunction,
  servers: readonly WebmailServerRow[],
): Column<WebmailServerRow> => ({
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

interface ServerHealthProps {
  readonly server: WebmailServerRow;
  readonly servers: readonly WebmailServerRow[];
}

function ServerHealth({ server: { name, health }, servers }: ServerHealthProps) {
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
