/** What ends within a month and is not renewed by the gateway itself, and what happens then. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { TextLink } from '../../components/links.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Surface } from '../../components/surface.tsx';
import { BodyText } from '../../components/text.tsx';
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
    <TextLink size="sm" to="/certificates/ending">
      {t('overview.allEndings')}
    </TextLink>
  );
  return (
    <Surface title={t('overview.endings')} aside={all} flush>
      <QueryResult query={query}>
        {({ rows }) =>
          rows.length === 0 ? (
            <BodyText p="md">{t('overview.nothingEnds')}</BodyText>
          ) : (
            rows.map((row) => <ExpiringItem key={`${row.what} ${row.id} ${row.name}`} row={row} />)
          )
        }
      </QueryResult>
    </Surface>
  );
}
