/** The state of the cluster and its members, as the Cluster page and the overview show it. */
import { useTranslation } from 'react-i18next';
import type { ClusterCondition, MemberSummary } from '#ui/api/types.ts';
import { StatusBadge, type Tone } from '#ui/components/text.tsx';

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

export function offlineNames(members: readonly MemberSummary[]): string[] {
  return members.filter(({ alive }) => alive === false).map(({ name }) => name);
}

/** The badge's tone, and its translation key under `presence`. */
export function getPresence({ alive, refusal }: MemberSummary): [Tone, string] {
  if (alive === null) return ['none', 'unknown'];
  if (!alive) return ['bad', 'away'];
  return refusal === null ? ['good', 'there'] : ['warn', 'refusing'];
}

export function PresenceBadge({ member }: { member: MemberSummary }) {
  const { t } = useTranslation();
  const [tone, presence] = getPresence(member);
  return <StatusBadge tone={tone}>{t(`presence.${presence}`)}</StatusBadge>;
}
