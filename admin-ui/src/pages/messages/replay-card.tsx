/** The decision about a mail, made again with the rules of that time: the same, or not; and each condition with what it saw. */
import { Group, Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { MessageTrace, Replay } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { StatusBadge } from '../../components/mark.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { Surface } from '../../components/surface.tsx';
import { Hint } from '../../components/text.tsx';
import { formatDateTime } from '../../components/time.tsx';
import { useAction } from '../../components/use-action.ts';
import { EvaluatedRules } from '../policy/evaluated-rules.tsx';
import { resultWords } from '../policy/result-words.ts';

export function ReplayCard({ mail }: { mail: MessageTrace }) {
  const { t, i18n } = useTranslation();
  const can = useCan();
  const { spoolId, looks } = mail;
  const replay = useAction(() => api.decisions.replay.mutate({ spoolId }), {
    invalidates: [['mail', spoolId]],
  });
  if (!can('decisions.replay')) return null;
  return (
    <Surface title={t('replay.title')}>
      <Stack gap="sm">
        <Text size="sm">{t('replay.lead')}</Text>
        <Group>
          <SecondaryButton loading={replay.isPending} onClick={() => replay.mutate()}>
            {t('replay.action')}
          </SecondaryButton>
        </Group>
        <ErrorNotice error={replay.error} />
        <Stack gap="md" aria-live="polite">
          {replay.data && <Replayed replay={replay.data} />}
        </Stack>
        {looks.map(({ atMs, by }) => (
          <Hint key={`${atMs} ${by}`}>
            {t('replay.look', { time: formatDateTime(atMs, i18n.language), by })}
          </Hint>
        ))}
      </Stack>
    </Surface>
  );
}

function Replayed({ replay: { recipients, missing, silent } }: { replay: Replay }) {
  const { t } = useTranslation();
  return (
    <>
      {recipients.map((one) => (
        <Stack key={one.recipient} gap="xs">
          <Group gap="sm" justify="space-between">
            <Text fw={600} className="sg-long">
              {one.recipient}
            </Text>
            <StatusBadge tone={one.differences.length === 0 ? 'good' : 'bad'}>
              {t(one.differences.length === 0 ? 'replay.same' : 'replay.differs')}
            </StatusBadge>
          </Group>
          <Text size="sm">{resultWords(one.result, t)}</Text>
          {one.differences.map(({ what, before, now }) => (
            <Notice key={`${what} ${now}`} tone="bad" title={t(`replay.what.${what}`)}>
              <Text size="sm">{t('replay.before', { value: before })}</Text>
              <Text size="sm">{t('replay.now', { value: now })}</Text>
            </Notice>
          ))}
          <EvaluatedRules rules={one.asked.map((asked) => ({ ...asked, matched: asked.holds, why: '' }))} />
        </Stack>
      ))}
      {missing.length > 0 && (
        <Notice tone="warn" title={t('replay.missing', { recipients: missing.join(', ') })} />
      )}
      {silent.length > 0 && <Notice tone="warn" title={t('replay.silent', { names: silent.join(', ') })} />}
    </>
  );
}
