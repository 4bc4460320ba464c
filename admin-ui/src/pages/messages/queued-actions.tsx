/** The actions on a queued copy of a message: retry now, hold, bounce or delete. */
import { Group } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { actionProps, RowButton } from '../../components/buttons.tsx';
import { BounceTextField } from '../../components/fields.tsx';
import { dialogTexts, ReasonDialog } from '../../components/form-dialog.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { toast } from '../../components/toast.tsx';
import { useAction } from '../../components/use-action.ts';
import { useForm } from '../../components/use-form.ts';

type ActionName = 'stop' | 'giveBack' | 'remove';

interface QueuedActionsProps {
  readonly queueId: string;
  /** The copy's last queue event, or undefined if there is none yet. */
  readonly last: string | undefined;
}

export function QueuedActions({ queueId, last }: QueuedActionsProps) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<ActionName | null>(null);
  const form = useForm({ text: '' });
  if (!can('queue.remove') || !['deferred', 'resumed', 'stopped'].includes(last ?? 'resumed')) return null;
  const perform = async (reason: string): Promise<void> => {
    if (action === null) return;
    if (action === 'giveBack') await api.queue.giveBack.mutate({ queueId, reason, text: form.values.text });
    else await (action === 'stop' ? api.queue.stop : api.queue.remove).mutate({ queueId, reason });
    toast(t(`queued.${action}.done`));
  };
  const dialogAction = action ?? 'stop';
  return (
    <Group gap="xs" mt="xs">
      {last !== undefined && (
        <RetryButton queueId={queueId} label={t(last === 'stopped' ? 'queued.goOn' : 'mail.retry')} />
      )}
      {last !== 'stopped' && (
        <RowButton onClick={() => setAction('stop')}>{t('queued.stop.action')}</RowButton>
      )}
      {last !== undefined && (
        <RowButton onClick={() => setAction('giveBack')}>{t('queued.giveBack.action')}</RowButton>
      )}
      <RowButton onClick={() => setAction('remove')}>{t('queued.remove.action')}</RowButton>
      <ReasonDialog
        opened={action !== null}
        {...dialogTexts(t, `queued.${dialogAction}`)}
        dangerous={dialogAction !== 'stop'}
        onClose={() => setAction(null)}
        onConfirm={perform}
        invalidates={[['mail'], ['queue']]}
      >
        {dialogAction === 'giveBack' && <BounceTextField {...form.field('text')} />}
      </ReasonDialog>
    </Group>
  );
}

/** Retries a deferred message immediately. */
function RetryButton({ queueId, label }: { queueId: string; label: string }) {
  const { t } = useTranslation();
  const retry = useAction(() => api.queue.retry.mutate({ queueId }), {
    success: t('mail.retried'),
    invalidates: [['mail'], ['queue']],
  });
  return (
    <>
      <RowButton {...actionProps(retry)}>{label}</RowButton>
      <ErrorNotice error={retry.error} />
    </>
  );
}
