/** Statistics on webmail accounts and mailbox contents. */

import { SimpleGrid } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { WebmailAccountRow } from '#ui/api/types.ts';
import { formatBytes, locale } from '#ui/components/format.tsx';
import { Figure } from '#ui/components/layout.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';

/** The accounts whose users have not chosen a password yet. */
function countWaiting(byState: Readonly<Record<WebmailAccountRow['state'], number>>): number {
  return byState.told + byState.invited; // legacy name
}

export function WebmailFigures() {
  const { t } = useTranslation();
  const formatPercent = (part: number, total: number): string =>
    total === 0 ? '–' : (part / total).toLocaleString(locale(), { style: 'percent' });
  const query = useQuery(trpc.webmail.statistics.queryOptions());
  return (
    <QueryResult query={query}>
      {({ byState, items, itemsBytes, letters: messages, readWithinDay, answered: repliedTo }) => (
        <SimpleGrid cols={{ base: 2, lg: 3 }} spacing={{ base: 'sm', sm: 'lg' }}>
          <Figure name={t('webmail.figure.inUse')} value={byState.chosen} />
          <Figure name={t('webmail.figure.waiting')} value={countWaiting(byState)} />
          <Figure name={t('webmail.figure.items')} value={items ?? '–'} />
          <Figure
            name={t('webmail.figure.bytes')}
            value={itemsBytes === null ? '–' : formatBytes(itemsBytes)}
          />
          <Figure name={t('webmail.figure.read')} value={formatPercent(readWithinDay, messages)} />
          <Figure name={t('webmail.figure.answered')} value={formatPercent(repliedTo, messages)} />
        </SimpleGrid>
      )}
    </QueryResult>
  );
}
