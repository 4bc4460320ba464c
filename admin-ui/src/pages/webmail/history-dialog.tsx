/** What happened to one account, from the log: newest first. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { Dialog } from '../../components/dialog.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Caption, LongText, RowTitle } from '../../components/text.tsx';
import { formatDateTime } from '../../components/time.tsx';
import { WEBMAIL_KEY } from './use-webmail.ts';

/** `address` null: closed. */
export function HistoryDialog({ address, onClose }: { address: string | null; onClose(): void }) {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: [...WEBMAIL_KEY, 'history', address],
    queryFn: () => api.webmail.history.query({ address: address ?? '' }),
    enabled: address !== null,
  });
  return (
    <Dialog opened={address !== null} onClose={onClose} title={t('webmail.historyOf', { address })}>
      <QueryResult query={query}>
        {(events) => (
          <div>
            {events.map(({ version, atMs, kind, actor, reason }) => (
              <div key={version} className="sg-row">
                <RowTitle>{t(`event.${kind}`, kind)}</RowTitle>
                <Caption long>
                  {formatDateTime(atMs)} · {actor.replace(/^(?:operator|partner|node)\//, '')}
                </Caption>
                {reason !== '' && <LongText>{reason}</LongText>}
              </div>
            ))}
          </div>
        )}
      </QueryResult>
    </Dialog>
  );
}
