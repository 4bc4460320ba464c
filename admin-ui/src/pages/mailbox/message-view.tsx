/** One message in the demo mailbox: the gateway's status header, the source, and a button to send an encrypted reply. */
import { Button, Group, Paper, Stack, Text } from '@mantine/core';
import { IconLockCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { MailboxMail, MailboxRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { actionProps } from '../../components/buttons.tsx';
import { formatBytes } from '../../components/format.tsx';
import { Card } from '../../components/layout.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Caption, LongText, RowTitle, StatusBadge, type Tone } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { SignatureBadge } from '../messages/signature-badge.tsx';

export function MessageView({ id }: { id: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery({ queryKey: ['mailbox', id], queryFn: () => api.mailbox.get.query({ id }) });
  const reply = useAction(() => api.mailbox.answerEncrypted.mutate({ id }), {
    success: t('mailbox.answered'),
    invalidates: [['mailbox']],
  });
  return (
    <QueryResult query={query}>
      {(mail) => (
        <Card title={mail.subject === '' ? t('mailbox.noSubject') : mail.subject}>
          <Group gap="md">
            <StatusBadge tone={PROTECTION_TONES[mail.protection]}>
              {t(`leftAs.${mail.protection}`)}
            </StatusBadge>
            <Caption>{formatBytes(mail.sizeBytes)}</Caption>
          </Group>
          <LongText>
            {mail.sender} → {mail.recipients.join(', ')}
          </LongText>
          {mail.statusHeader !== '' && (
            <Notice tone="good" title={t('mailbox.status')}>
              {mail.statusHeader}
            </Notice>
          )}
          <RecipientPreview view={mail.reading} isExternal={mail.answerable} />
          {mail.answerable && can('mailbox.answerEncrypted') && (
            <Group>
              <Button leftSection={<IconLockCheck size={18} aria-hidden />} {...actionProps(reply)}>
                {t('mailbox.answer')}
              </Button>
            </Group>
          )}
          <ErrorNotice error={reply.error} />
          <RowTitle>{t('mailbox.source')}</RowTitle>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: an area that scrolls must be reachable with the keyboard. */}
          <section className="sg-mail-source" aria-label={t('mailbox.source')} tabIndex={0}>
            <pre className="sg-source">{mail.source}</pre>
          </section>
          {mail.truncated && <Caption>{t('mailbox.truncated')}</Caption>}
        </Card>
      )}
    </QueryResult>
  );
}

type RecipientView = MailboxMail['reading'];

const ENCRYPTION: Record<RecipientView['encryption'], Tone> = {
  opened: 'good',
  'not-opened': 'calm',
  none: 'none',
};

/** The message as its recipient sees it: its text and how it was protected. */
function RecipientPreview({ view, isExternal }: { view: RecipientView; isExternal: boolean }) {
  const { t } = useTranslation();
  const isProtected = view.encryption !== 'none' || view.signature !== 'none';
  return (
    <Stack gap="xs">
      <RowTitle>{t(isExternal ? 'mailbox.reading.partner' : 'mailbox.reading.recipient')}</RowTitle>
      <Paper withBorder radius="md" p="md" className="sg-letter">
        <Stack gap="sm">
          {isProtected && (
            <Stack gap={4}>
              <StatusBadge tone={ENCRYPTION[view.encryption]}>
                {t(`verdict.encryption.${view.encryption}`)}
              </StatusBadge>
              {view.encryption !== 'not-opened' && <SignatureBadge verdict={view} />}
              {view.signerAddress !== '' && (
                <LongText>
                  {t('mailbox.reading.signer', { address: view.signerAddress })}
                  {view.signerIssuer !== '' &&
                    ` ${t('mailbox.reading.issuer', { issuer: view.signerIssuer })}`}
                </LongText>
              )}
              {view.algorithms.length > 0 && <Caption long>{view.algorithms.join(' · ')}</Caption>}
            </Stack>
          )}
          <Text className="sg-long" style={{ whiteSpace: 'pre-wrap' }}>
            {textOf(view, t)}
          </Text>
        </Stack>
      </Paper>
    </Stack>
  );
}

function textOf(view: RecipientView, t: (key: string) => string): string {
  if (view.encryption === 'not-opened') return t('mailbox.reading.closed');
  return view.text.trim() === '' ? t('mailbox.reading.none') : view.text.trim();
}

export const PROTECTION_TONES: Record<MailboxRow['protection'], Tone> = {
  'smime-encrypted': 'good',
  'openpgp-encrypted': 'good',
  'smime-signed': 'calm',
  'openpgp-signed': 'calm',
  opened: 'calm',
  clear: 'none',
};
