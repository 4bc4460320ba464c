/** Explains the cluster's condition: its effect on mail and on changes, and what to do. */
import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { ClusterCondition, MemberSummary } from '../../api/types.ts';
import { Notice } from '../../components/notice.tsx';
import { BodyText, type Tone } from '../../components/text.tsx';

export const CONDITION_TONES: Readonly<Record<ClusterCondition, Tone>> = {
  well: 'good',
  alone: 'calm',
  'gateway-gone': 'warn',
  'witness-gone': 'warn',
  'one-copy': 'warn',
  'no-second-copy': 'bad',
  'pair-apart': 'bad',
  'no-majority': 'bad',
  'cut-off': 'bad',
  superseded: 'bad',
  'changes-stopped': 'bad',
};

interface ConditionNoticeProps {
  readonly condition: ClusterCondition;
  readonly members: readonly MemberSummary[];
  /** The server's reason why changes are impossible, or empty if they are possible. */
  readonly reason: string;
}

export function ConditionNotice({ condition, members, reason }: ConditionNoticeProps) {
  const { t } = useTranslation();
  const names = offlineNames(members).join(', ');
  return (
    <Notice tone={CONDITION_TONES[condition]} title={t(`clusterCondition.${condition}.title`, { names })}>
      <Stack gap={4}>
        {(['mail', 'changes'] as const).map((what) => (
          <BodyText key={what}>
            <b>{t(`clusterCondition.${what}`)}</b> {t(`clusterCondition.${condition}.${what}`, { names })}
          </BodyText>
        ))}
        {reason !== '' && <BodyText>{t('clusterCondition.reason', { reason })}</BodyText>}
      </Stack>
    </Notice>
  );
}

export function offlineNames(members: readonly MemberSummary[]): string[] {
  return members.filter(({ alive }) => alive === false).map(({ name }) => name);
}
