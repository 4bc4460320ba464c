/** What ends within a month and is not renewed by the gateway itself, and what happens then. */
import { Anchor, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { QueryResult } from '../../components/query-result.tsx';
import { Surface } from '../../components/surface.tsx';
import { ExpiringItem } from '../certificates/expiring/expiring-row.tsx';

const DAYS = 30;
const SHOWN = 4;

export function ExpiringCard() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['certificates', 'endings', 'first'],
    queryFn: () => api.certificates.endings.query({ days: DAYS, pageRows: SHOWN, routine: false }),
  });
  const all = (
    <Anchor size="sm" renderRoot={(props) => <Link to="/certificates/ending" {...props} />}>
      {t('overview.allEndings')}
    </Anchor>
  );
  return (
    <Surface title={t('overview.endings')} aside={all} flush>
      <QueryResult query={query}>
        {({ rows }) =>
          rows.length === 0 ? (
            <Text size="sm" p="md">
              {t('overview.nothingEnds')}
            </Text>
          ) : (
            rows.map((row) => <ExpiringItem key={`${row.what} ${row.id} ${row.name}`} row={row} />)
          )
        }
      </QueryResult>
    </Surface>
  );
}
