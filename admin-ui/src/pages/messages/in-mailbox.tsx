/** What became of a mail in the recipient's mailbox in webmail; an unread one can be taken back. */
import { Button, Group } from '@mantine/core';
import { useQueryClient } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { RecipientTrace } from '../../api/types.ts';
import { useMay } from '../../auth/use-session.ts';
import { Mark } from '../../components/mark.tsx';
import { ReasonDialog } from '../../components/reason-dialog.tsx';
import { fullTime } from '../../components/time.tsx';
import { useToast } from '../../components/toast.tsx';

interface InMailboxProps {
  readonly spoolId: string;
  readonly recipient: string;
  readonly marks: NonNullable<RecipientTrace['mailbox']>;
}

export function InMailbox({ spoolId, recipient, marks }: InMailboxProps) {
  const { t, i18n } = useTranslation();
  const may = useMay();
  const client = useQueryClient();
  const toast = useToast();
  const [asking, setAsking] = useState(false);
  const last = marks.at(-1);
  const isUnread = marks.every(({ act }) => act === 'announced');
  const recall = async (reason: string): Promise<void> => {
    await api.webmail.recall.mutate({ spoolId, recipient, reason });
    toast(t('recall.done'));
    await client.invalidateQueries({ queryKey: ['mail'] });
  };
  return (
    <Group gap="sm">
      {last && (
        <Mark tone={last.act === 'read' || last.act === 'answered' ? 'good' : 'calm'} wraps>
          {t(`inMailbox.${last.act}`, { time: fullTime(last.atMs, i18n.language) })}
        </Mark>
      )}
      {isUnread && may('webmail.recall') && (
        <Button size="compact-sm" variant="default" onClick={() => setAsking(true)}>
          {t('recall.action')}
        </Button>
      )}
      <ReasonDialog
        opened={asking}
        title={t('recall.title')}
        explanation={t('recall.text', { recipient })}
        action={t('recall.action')}
        dangerous
        onClose={() => setAsking(false)}
        onConfirm={recall}
      />
    </Group>
  );
}
