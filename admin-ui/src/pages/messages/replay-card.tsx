/** Replays the decision for a message with the rules of that time. Shows any differences, and the value that each condition saw. */
import { Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { resultText } from '#ui/api/reasons.ts';
import type { MessageTrace, Replay } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ActionButton } from '#ui/components/buttons.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText, Hint, ItemTitle, StatusBadge } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { EvaluatedRules } from '#ui/pages/policy/evaluated-rules.tsx';

export function ReplayCard({ message }: { message: MessageTrace }) {
  const { t } = useTranslation();
  const can = useCan();
  const { spoolId, looks: pastReplays } = message;
  const replay = useAction(() => api.decisions.replay.mutate({ spoolId }), {
    invalidates: [trpc.mails.get, trpc.queue.heldEverywhere],
  });
  if (!can('decisions.replay')) return null;
  return (
    <Card title={t('replay.title')}>
      <BodyText>{t('replay.lead')}</BodyText>
      <ActionButton action={replay}>{t('replay.action')}</ActionButton>
      <Stack gap="md" aria-live="polite">
        {replay.data && <ReplayResult replay={replay.data} />}
      </Stack>
      {pastReplays.map(({ atMs, by }) => (
        <Hint key={`${atMs} ${by}`}>{t('replay.look', { time: formatDateTime(atMs), by })}</Hint>
      ))}
    </Card>
  );
}

function ReplayResult({ replay: { recipients, missing, silent: unreachable } }: { replay: Replay }) {
  const { t } = useTranslation();
  return (
    <>
      {recipients.map((result) => (
        <Stack key={result.recipient} gap="xs">
          <Group gap="sm" justify="space-between">
            <ItemTitle>{result.recipient}</ItemTitle>
            <StatusBadge tone={result.differences.length === 0 ? 'good' : 'bad'}>
              {t(result.differences.length === 0 ? 'replay.same' : 'replay.differs')}
            </StatusBadge>
          </Group>
          <BodyText>{resultText(result, t)}</BodyText>
          {result.differences.map(({ what: field, before, now }) => (
            <Notice key={`${field} ${now}`} tone="bad" title={t(`replay.what.${field}`)}>
              <BodyText>{t('replay.before', { value: before })}</BodyText>
              <BodyText>{t('replay.now', { value: now })}</BodyText>
            </Notice>
          ))}
          <EvaluatedRules
            rules={result.asked.map((evaluated) => ({ ...evaluated, matched: evaluated.holds, why: '' }))}
          />
        </Stack>
      ))}
      {missing.length > 0 && (
        <Notice tone="warn" title={t('replay.missing', { recipients: missing.join(', ') })} />
      )}
      {unreachable.length > 0 && (
        <Notice tone="warn" title={t('replay.silent', { names: unreachable.join(', ') })} />
      )}
    </>
  );
}
