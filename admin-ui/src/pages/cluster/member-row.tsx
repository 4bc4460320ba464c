/**
 * One cluster member: its name, role, availability and log position. `engine` is its etcd. Its spool's epoch increases with each
 * takeover or hand-back.
 */
import { Flex, Group, Stack } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { ClusterMember } from '../../api/types.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { formatNumber } from '../../components/format.tsx';
import { Caption, LongText, RowTitle } from '../../components/text.tsx';
import { PresenceBadge } from './cluster-state.tsx';

interface MemberItemProps {
  readonly member: ClusterMember;
  readonly members: readonly ClusterMember[];
  /** Each is null if the action is unavailable for this member. */
  readonly onDrain: (() => void) | null;
  readonly onRemove: (() => void) | null;
  readonly onReplace: (() => void) | null;
  readonly onSwitchover: (() => void) | null;
}

export function MemberItem({ member, members, onDrain, onRemove, onReplace, onSwitchover }: MemberItemProps) {
  const { t } = useTranslation();
  const facts = [member.site, member.peerAddress, member.version, member.node].filter((fact) => fact !== '');
  const states = [
    ...describeLog(member, t),
    ...describeEtcd(member, t),
    ...describeSpool(member, members, t),
  ];
  return (
    <Group className="sg-row" justify="space-between" wrap="nowrap" align="flex-start" gap="sm">
      <div style={{ minWidth: 0 }}>
        <RowTitle long>{member.isSelf ? t('cluster.here', { name: member.name }) : member.name}</RowTitle>
        <LongText>
          {t(`clusterRole.${member.role}.name`)}
          {states.map((state) => ` · ${state}`)}
        </LongText>
        <Caption long>{facts.join(' · ')}</Caption>
      </div>
      <Stack gap={4} align="flex-end" style={{ flexShrink: 0 }}>
        <PresenceBadge member={member} />
        <Flex direction={{ base: 'column', sm: 'row' }} align="flex-end" gap={4}>
          {Object.entries({
            switchover: onSwitchover,
            replace: onReplace,
            drain: onDrain,
            remove: onRemove,
          }).map(
            ([action, onClick]) =>
              onClick && (
                <SecondaryButton
                  key={action}
                  size="compact-xs"
                  aria-label={t(`cluster.${action}.named`, { name: member.name })}
                  onClick={onClick}
                >
                  {t(`cluster.${action}.action`)}
                </SecondaryButton>
              ),
          )}
        </Flex>
      </Stack>
    </Group>
  );
}

function describeLog({ role, position, behind }: ClusterMember, t: TFunction): string[] {
  if (role === 'witness') return [];
  if (position === null || behind === null) return [t('cluster.position.unknown')];
  const at = formatNumber(position);
  return [
    behind === 0
      ? t('cluster.position.newest', { at })
      : t('cluster.position.behind', { at, count: behind, events: formatNumber(behind) }),
  ];
}

function describeEtcd({ engine }: ClusterMember, t: TFunction): string[] {
  if (engine === null) return [];
  const { state, version, leader, answers: isResponding } = engine;
  if (!isResponding) return [t('cluster.engine.silent')];
  const facts = version === '' ? [] : [`etcd ${version}`];
  if (state !== 'voter') facts.push(t(`cluster.engine.${state}`));
  if (leader) facts.push(t('cluster.engine.leads'));
  return facts;
}

function describeSpool(
  { node, role, spoolOwner, spoolEpoch: epoch }: ClusterMember,
  members: readonly ClusterMember[],
  t: TFunction,
): string[] {
  if (role === 'witness') return [];
  if (spoolOwner === node) return [t('cluster.spool.own', { epoch })];
  const owner = members.find((member) => member.node === spoolOwner)?.name ?? spoolOwner;
  return [t('cluster.spool.takenOver', { owner, epoch })];
}
