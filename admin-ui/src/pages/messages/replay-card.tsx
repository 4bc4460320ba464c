/** Replays the decision for a message with the rules of that time. Shows any differences, and the value that each condition saw. */

import { Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { MessageTrace, Replay } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { ActionButton } from '../../components/buttons.tsx';
import { formatDateTime } from '../../components/format.tsx';
import { Card } from '../../components/layout.tsx';
import { Notice } from '../../components/notice.tsx';
import { BodyText, Hint, ItemTitle, StatusBadge } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { resultText } from '../../locale/reasons.ts';
import { EvaluatedRules } from '../policy/evaluated-rules.tsx';

export function ReplayCard({ mail }: { mail: MessageTrace }) {
  const { t } = useTranslation();
  const can = useCan();
  const { spoolId, looks } = mail;
  const replay = useAction(() => api.decisions.replay.mutate({ spoolId }), {
    invalidates: [['mail', spoolId]],
  });
  if (!can('decisions.replay')) return null;
  return (
    <Card title={t('replay.title')}>
      <BodyText>{t('replay.lead')}</BodyText>
      <ActionButton action={replay}>{t('replay.action')}</ActionButton>
      <Stack gap="md" aria-live="polite">
        {replay.data && <Replayed replay={replay.data} />}
      </Stack>
      {looks.map(({ atMs, by }) => (
        <Hint key={`${atMs} ${by}`}>{t('replay.look', { time: formatDateTime(atMs), by })}</Hint>
      ))}
    </Card>
  );
}

function Replayed({ replay: { recipients, missing, silent } }: { replay: Replay }) {
  const { t } = useTranslation();
  return (
    <>
      {recipients.map((one) => (
        <Stack key={one.recipient} gap="xs">
          <Group gap="sm" justify="space-between">
            <ItemTitle>{one.recipient}</ItemTitle>
            <StatusBadge tone={one.differences.length === 0 ? 'good' : 'bad'}>
              {t(one.differences.length === 0 ? 'replay.same' : 'replay.differs')}
            </StatusBadge>
          </Group>
          <BodyText>{resultText(one, t)}</BodyText>
          {one.differences.map(({ what, before, now }) => (
            <Notice key={`${what} ${now}`} tone="bad" title={t(`replay.what.${what}`)}>
              <BodyText>{t('replay.before', { value: before })}</BodyText>
              <BodyText>{t('replay.now', { value: now })}</BodyText>
            </Notice>
          ))}
          <EvaluatedRules
            rules={one.asked.map((evaluated) => ({ ...evaluated, matched: evaluated.holds, why: '' }))}
          />
        </Stack>
      ))}
      {missing.length > 0 && (
        <Notice tone="warn" title={t('replay.missing', { recipients: missing.join(', ') })} />
      )}
      {silent.length > 0 && <Notice tone="warn" title={t('replay.silent', { names: silent.join(', ') })} />}
    </>
  );
}
