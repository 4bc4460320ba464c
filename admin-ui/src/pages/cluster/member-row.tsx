/** The columns and the menu of a cluster member. */

import { IconArrowsExchange, IconReplace, IconTransferOut, IconTrash } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { ClusterMember } from '#ui/api/types.ts';
import { formatNumber } from '#ui/components/format.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { Caption } from '#ui/components/text.tsx';
import { getPresence, PresenceBadge } from './cluster-state.tsx';

export function memberColumns(members: readonly ClusterMember[], t: TFunction): Column<ClusterMember>[] {
  const renderTwoLines = (first: string, second: string) => (
    <>
      {first}
      <Caption>{second}</Caption>
    </>
  );
  return [
    {
      label: t('list.name'),
      value: (row) => row.name,
      render: ({ isSelf, name, node }) => renderTwoLines(isSelf ? t('cluster.here', { name }) : name, node),
      fit: 'nowrap',
    },
    { label: t('list.id'), value: (row) => row.node, hidden: true },
    {
      label: t('cluster.fact.role'),
      value: (row) => t(`clusterRole.${row.role}.name`),
      filter: true,
      fit: 'nowrap',
    },
    {
      label: t('list.state'),
      value: (row) => t(`presence.${getPresence(row)[1]}`),
      filter: true,
      render: (row) => <PresenceBadge member={row} />,
    },
    {
      label: t('list.address'),
      value: (row) => row.peerAddress,
      render: (row) => renderTwoLines(row.peerAddress, row.site),
      fit: 'nowrap',
    },
    { label: t('list.site'), value: (row) => row.site, filter: true, hidden: true },
    { label: t('cluster.version'), value: (row) => row.version },
    {
      label: t('list.details'),
      value: (row) =>
        [...describeLog(row, t), ...describeEtcd(row, t), ...describeSpool(row, members, t)].join(' · '),
    },
  ];
}

const ICONS = {
  switchover: IconArrowsExchange,
  replace: IconReplace,
  drain: IconTransferOut,
  remove: IconTrash,
};
export type MemberAction = keyof typeof ICONS;

interface MemberMenuProps {
  readonly name: string;
  readonly actions: readonly MemberAction[];
  onAction(action: MemberAction): void;
}

export function MemberMenu({ name, actions, onAction }: MemberMenuProps) {
  const { t } = useTranslation();
  if (actions.length === 0) return null;
  return (
    <RowMenu
      label={t('cluster.actionsFor', { name })}
      items={actions.map((action) => ({
        action,
        icon: ICONS[action],
        dangerous: action === 'remove',
        visible: true,
      }))}
      getLabel={(action) => t(`cluster.${action}.named`, { name })}
      onAction={onAction}
    />
  );
}

function describeLog({ role, position, behind }: ClusterMember, t: TFunction): string[] {
  if (role === 'witness') return [];
  if (position === null || behind === null) return [t('cluster.position.unknown')];
  const formattedPosition = formatNumber(position);
  return [
    behind === 0
      ? t('cluster.position.newest', { at: formattedPosition })
      : t('cluster.position.behind', { at: formattedPosition, count: behind, events: formatNumber(behind) }),
  ];
}

function describeEtcd({ engine: etcd }: ClusterMember, t: TFunction): string[] {
  if (etcd === null) return [];
  const { state, version, leader, answers: isResponding } = etcd;
  if (!isResponding) return [t('cluster.engine.silent')];
  const details = version === '' ? [] : [`etcd ${version}`];
  if (state !== 'voter') details.push(t(`cluster.engine.${state}`));
  if (leader) details.push(t('cluster.engine.leads'));
  return details;
}

/** The epoch increases whenever another gateway takes the spool over or returns it. */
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
