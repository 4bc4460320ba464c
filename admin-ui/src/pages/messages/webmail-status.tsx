/** The status of a message in the recipient's webmail mailbox. An unread message can be recalled. */
import { Group } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { RecipientTrace } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { RowButton } from '../../components/buttons.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { formatDateTime } from '../../components/format.tsx';
import { StatusBadge } from '../../components/text.tsx';

interface WebmailStatusProps {
  readonly spoolId: string;
  readonly recipient: string;
  readonly marks: NonNullable<RecipientTrace['mailbox']>;
}

export function WebmailStatus({ spoolId, recipient, marks }: WebmailStatusProps) {
  const { t } = useTranslation();
  const can = useCan();
  const [confirming, setConfirming] = useState(false);
  const last = marks.at(-1);
  const isUnread = marks.every(({ act }) => act === 'announced');
  return (
    <Group gap="sm">
      {last && (
        <StatusBadge tone={last.act === 'read' || last.act === 'answered' ? 'good' : 'calm'} wraps>
          {t(`inMailbox.${last.act}`, { time: formatDateTime(last.atMs) })}
        </StatusBadge>
      )}
      {isUnread && can('webmail.recall') && (
        <RowButton onClick={() => setConfirming(true)}>{t('recall.action')}</RowButton>
      )}
      <ReasonDialog
        opened={confirming}
        title={t('recall.title')}
        explanation={t('recall.text', { recipient })}
        action={t('recall.action')}
        dangerous
        onClose={() => setConfirming(false)}
        onConfirm={(reason) => api.webmail.recall.mutate({ spoolId, recipient, reason })}
        success={t('recall.done')}
        invalidates={[['mail']]}
      />
    </Group>
  );
}
