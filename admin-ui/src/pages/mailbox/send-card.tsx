/** Sends a sample or the user's own message, and reports what the rules did with it. */
import { Button, Group, Stack } from '@mantine/core';
import { IconPencil, IconSend } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Card } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { Hint, LongText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { MessageStatusBadge } from '#ui/pages/messages/status-badge.tsx';
import { ComposeDialog } from './compose-dialog.tsx';

export type SentMessage = Awaited<ReturnType<typeof api.mailbox.send.mutate>>;

const SAMPLES = INPUTS.mailbox.runSample.technology;

export function SendCard({ onSent }: { onSent(sent: SentMessage): void }) {
  const { t } = useTranslation();
  const [sent, setSent] = useState<SentMessage | null>(null);
  const [isComposing, setIsComposing] = useState(false);
  const showResult = (result: SentMessage): void => {
    setSent(result);
    onSent(result);
  };
  const sendSample = useAction(
    (technology: (typeof SAMPLES)[number]) => {
      setSent(null);
      return api.mailbox.runSample.mutate({ technology });
    },
    { invalidates: [trpc.mailbox.list], onSuccess: showResult },
  );
  const composeButton = (
    <SecondaryButton leftSection={<IconPencil size={16} aria-hidden />} onClick={() => setIsComposing(true)}>
      {t('mailbox.compose.title')}
    </SecondaryButton>
  );
  return (
    <Card title={t('mailbox.sampleTitle')} aside={composeButton}>
      <Hint>{t('mailbox.sampleText')}</Hint>
      <Group gap="xs">
        {SAMPLES.map((sample) => (
          <Button
            key={sample}
            variant={sample === 'smime' ? 'filled' : 'default'}
            leftSection={<IconSend size={16} aria-hidden />}
            loading={sendSample.isPending && sendSample.variables === sample}
            onClick={() => sendSample.mutate(sample)}
          >
            {t(`mailbox.send.${sample}`)}
          </Button>
        ))}
      </Group>
      <ErrorNotice error={sendSample.error} />
      <div role="status" aria-label={t('mailbox.result')}>
        {sent && <Outcomes sent={sent} />}
      </div>
      <ComposeDialog opened={isComposing} onClose={() => setIsComposing(false)} onSent={showResult} />
    </Card>
  );
}

/** Taken from the message's trace, because the rules may have changed since the buttons were labelled. */
function Outcomes({ sent: { spoolId, outcomes } }: { sent: SentMessage }) {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <Stack gap={4}>
      {outcomes.map(({ recipient, status, protections, rule }) => (
        <Group key={recipient} gap="xs">
          <MessageStatusBadge status={status} />
          <LongText>
            {[
              recipient,
              ...protections.map((protection) => t(`protection.${protection}`, protection)),
              ...(rule === null ? [] : [t('mailbox.byRule', { rule })]),
            ].join(' · ')}
          </LongText>
          {can('mails.get') && (
            <TextLink size="sm" to="/mails/$spoolId" params={{ spoolId }}>
              {t('mailbox.why')}
            </TextLink>
          )}
        </Group>
      ))}
    </Stack>
  );
}
