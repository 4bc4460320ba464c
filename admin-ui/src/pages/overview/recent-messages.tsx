/** The mails that passed last. */
import { IconMail } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { EmptyState } from '../../components/empty-state.tsx';
import { TextLink } from '../../components/links.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Surface } from '../../components/surface.tsx';
import { MessageItem } from '../messages/message-row.tsx';

const REFRESH_MS = 5_000;
const LAST = 6; // As tall as the list of processes beside it.

export function RecentMessages() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['mails', 'last'],
    queryFn: () => api.mails.list.query({ limit: LAST }),
    refetchInterval: REFRESH_MS,
  });
  const all = (
    <TextLink size="sm" to="/mails">
      {t('overview.allMails')}
    </TextLink>
  );
  return (
    <Surface title={t('overview.lastMails')} aside={all} flush>
      <QueryResult query={query}>
        {({ rows }) =>
          rows.length === 0 ? (
            <EmptyState icon={<IconMail />} title={t('mails.none.title')}>
              {t('mails.none.text')}
            </EmptyState>
          ) : (
            rows.map((row) => <MessageItem key={row.spoolId} row={row} />)
          )
        }
      </QueryResult>
    </Surface>
  );
}
