/** One mail of the mailbox: the gateway's word about it, its source, and the way to answer it encrypted. */
import { Button, Group } from '@mantine/core';
import { IconLockCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { runs } from '../../components/buttons.tsx';
import { StatusBadge } from '../../components/mark.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Card } from '../../components/surface.tsx';
import { Caption, LongText, RowTitle } from '../../components/text.tsx';
import { formatBytes } from '../../components/time.tsx';
import { useAction } from '../../components/use-action.ts';
import { PROTECTION_TONES } from './protection-tones.ts';
import { ReadingView } from './reading.tsx';

export function MessageView({ id }: { id: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery({ queryKey: ['mailbox', id], queryFn: () => api.mailbox.get.query({ id }) });
  const answer = useAction(() => api.mailbox.answerEncrypted.mutate({ id }), {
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
          <ReadingView reading={mail.reading} byPartner={mail.answerable} />
          {mail.answerable && can('mailbox.answerEncrypted') && (
            <Group>
              <Button leftSection={<IconLockCheck size={18} aria-hidden />} {...runs(answer)}>
                {t('mailbox.answer')}
              </Button>
            </Group>
          )}
          <ErrorNotice error={answer.error} />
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
