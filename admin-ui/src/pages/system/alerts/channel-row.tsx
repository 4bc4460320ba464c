/** One alert channel: its target, its status and a test button. */
import { Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { formatDateTime } from '../../../components/format.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';

export type Channel = Awaited<ReturnType<typeof api.alarms.channels.query>>[number];

interface ChannelItemProps {
  readonly channel: Channel;
  onEdit(): void;
  onRemove(): void;
}

export function ChannelItem({ channel, onEdit, onRemove }: ChannelItemProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { name, kind, target, least, sentAtMs, failure } = channel;
  const test = useAction(() => api.alarms.test.mutate({ name }), { invalidates: [['alarms', 'channels']] });
  const button = (needs: string, text: string, onClick: () => void, loading = false) =>
    can(needs) && (
      <RowButton aria-label={`${text}: ${name}`} {...{ onClick, loading }}>
        {text}
      </RowButton>
    );
  return (
    <Stack className="sg-row" gap={4}>
      <RowTitle>{name}</RowTitle>
      <LongText>{[t(`alarms.kind.${kind}`), target, t(`alarms.least.${least}`)].join(' · ')}</LongText>
      {failure !== null && (
        <StatusBadge tone="bad" wraps>
          {t('alarms.fails', {
            time: formatDateTime(failure.sinceMs),
            problem: failure.problem,
          })}
        </StatusBadge>
      )}
      {failure === null && sentAtMs !== null && (
        <StatusBadge tone="none" wraps>
          {t('alarms.lastSent', { time: formatDateTime(sentAtMs) })}
        </StatusBadge>
      )}
      <Group gap="xs" my={4}>
        {button('alarms.test', t('alarms.test'), () => test.mutate(), test.isPending)}
        {button('alarms.setChannel', t('alarms.edit'), onEdit)}
        {button('alarms.removeChannel', t('alarms.remove'), onRemove)}
      </Group>
      {test.data && (
        <Notice tone={test.data.problem === null ? 'calm' : 'bad'}>
          {test.data.problem === null
            ? t('alarms.sent')
            : t('alarms.notSent', { problem: test.data.problem })}
        </Notice>
      )}
      <ErrorNotice error={test.error} />
    </Stack>
  );
}
