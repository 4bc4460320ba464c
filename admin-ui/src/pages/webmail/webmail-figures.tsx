/** Figures of webmail: accounts, and what lies in their mailboxes. */
import { SimpleGrid } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { Figure } from '../../components/figure.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { formatBytes } from '../../components/time.tsx';
import { WEBMAIL_KEY } from './use-webmail.ts';

export function WebmailFigures() {
  const { t, i18n } = useTranslation();
  const shareOf = (part: number, all: number): string =>
    all === 0 ? '–' : (part / all).toLocaleString(i18n.language, { style: 'percent' });
  const query = useQuery({
    queryKey: [...WEBMAIL_KEY, 'statistics'],
    queryFn: () => api.webmail.statistics.query(),
  });
  return (
    <QueryResult query={query}>
      {({ byState, items, itemsBytes, letters, readWithinDay, answered }) => (
        <SimpleGrid cols={{ base: 2, lg: 3 }} spacing={{ base: 'sm', sm: 'lg' }}>
          <Figure name={t('webmail.figure.inUse')} value={byState.chosen} />
          <Figure name={t('webmail.figure.waiting')} value={byState.told + byState.invited} />
          <Figure name={t('webmail.figure.items')} value={items ?? '–'} />
          <Figure
            name={t('webmail.figure.bytes')}
            value={itemsBytes === null ? '–' : formatBytes(itemsBytes)}
          />
          <Figure name={t('webmail.figure.read')} value={shareOf(readWithinDay, letters)} />
          <Figure name={t('webmail.figure.answered')} value={shareOf(answered, letters)} />
        </SimpleGrid>
      )}
    </QueryResult>
  );
}
