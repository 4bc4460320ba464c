/** What happened to one account, from the log: newest first. */
import { Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { Dialog } from '../../components/dialog.tsx';
import { Waiting } from '../../components/query-result.tsx';
import { fullTime } from '../../components/time.tsx';
import { WEBMAIL_KEY } from './use-webmail.ts';

/** `address` null: closed. */
export function HistoryDialog({ address, onClose }: { address: string | null; onClose(): void }) {
  const { t, i18n } = useTranslation();
  const query = useQuery({
    queryKey: [...WEBMAIL_KEY, 'history', address],
    queryFn: () => api.webmail.history.query({ address: address ?? '' }),
    enabled: address !== null,
  });
  return (
    <Dialog opened={address !== null} onClose={onClose} title={t('webmail.historyOf', { address })}>
      <Waiting query={query}>
        {(events) => (
          <div>
            {events.map(({ version, atMs, kind, actor, reason }) => (
              <div key={version} className="sg-row">
                <Text size="sm" fw={600}>
                  {t(`event.${kind}`, kind)}
                </Text>
                <Text size="xs" c="dimmed" className="sg-long">
                  {fullTime(atMs, i18n.language)} · {actor.replace(/^(?:operator|partner|node)\//, '')}
                </Text>
                {reason !== '' && (
                  <Text size="sm" className="sg-long">
                    {reason}
                  </Text>
                )}
              </div>
            ))}
          </div>
        )}
      </Waiting>
    </Dialog>
  );
}
