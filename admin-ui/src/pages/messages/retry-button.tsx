/** Has a mail that waits for its next attempt tried at once. */
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { RowButton, runs } from '../../components/buttons.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { useAction } from '../../components/use-action.ts';

export function RetryButton({ queueId, label }: { queueId: string; label: string }) {
  const { t } = useTranslation();
  const retry = useAction(() => api.queue.retry.mutate({ queueId }), {
    success: t('mail.retried'),
    invalidates: [['mail'], ['queue']],
  });
  return (
    <>
      <RowButton {...runs(retry)}>{label}</RowButton>
      <ErrorNotice error={retry.error} />
    </>
  );
}
