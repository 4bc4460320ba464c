/** Has a mail that waits for its next attempt tried at once. */
import { Button } from '@mantine/core';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { ErrorNotice } from '../../components/notice.tsx';
import { useToast } from '../../components/toast.tsx';

export function RetryButton({ queueId, label }: { queueId: string; label: string }) {
  const { t } = useTranslation();
  const client = useQueryClient();
  const toast = useToast();
  const retry = useMutation({
    mutationFn: () => api.queue.retry.mutate({ queueId }),
    onSuccess: async () => {
      toast(t('mail.retried'));
      await client.invalidateQueries({ queryKey: ['mail'] });
      await client.invalidateQueries({ queryKey: ['queue'] });
    },
  });
  return (
    <>
      <Button size="compact-sm" variant="default" loading={retry.isPending} onClick={() => retry.mutate()}>
        {label}
      </Button>
      <ErrorNotice error={retry.error} />
    </>
  );
}
