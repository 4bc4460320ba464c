/**
 * Derives the current state of the members from the ledger's view, the log status and etcd. In field names, `engine`
 * means etcd. Pure.
 */
import type { LogStatus } from '#consensus/event-log.ts';
import type { ClusterDetails, EtcdMember } from '#node/cluster/administration/port.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';

export interface ClusterSnapshot {
  readonly view: ClusterView;
  readonly log: LogStatus;
  /** Empty on a non-voting gateway. */
  readonly etcdMembers: readonly EtcdMember[];
}

export interface ObservedMember extends Pick<ClusterMember, 'node' | 'name' | 'role'> {
  /** Null if unknown. */
  readonly alive: boolean | null;
  /** How many events it is behind, by its own report; null if it has not reported. */
  readonly behind: number | null;
  readonly engine: Omit<EtcdMember, 'node'> | null;
}

export interface ObservedCluster {
  readonly mode: 'single' | 'voter' | 'client';
  readonly members: readonly ObservedMember[];
  /** Whether changes can be made. If not, `reason` says why. */
  readonly writable: boolean;
  readonly reason: string;
  /** The step in progress that will complete the set of voters; empty if there is none. */
  readonly settling: string;
}

export function toObservedCluster(
  view: ClusterView,
  log: LogStatus,
  { etcdMembers, settling }: Pick<ClusterDetails, 'etcdMembers' | 'settling'>,
): ObservedCluster {
  const { mode, quorum: writable, reason } = view;
  return { mode, members: toObservedMembers({ view, log, etcdMembers }), writable, reason, settling };
}

/** `position` is the last event that the member reports as stored. */
export function toObservedMembers({
  view,
  log,
  etcdMembers,
}: ClusterSnapshot): (ObservedMember & { readonly position: bigint | null })[] {
  const isPartitioned = log.writeBlocker === 'no-quorum' || log.writeBlocker === 'fenced';
  const storedPosition = ({ node, ackedPosition }: ClusterMember): bigint | null =>
    node === view.self ? log.localHead : ackedPosition;
  const head = view.members
    .map(storedPosition)
    .reduce<bigint>(
      (highest, position) => (position !== null && position > highest ? position : highest),
      0n,
    );
  return view.members.map((member) => {
    const { node, name, role } = member;
    const etcdMember = etcdMembers.find((candidate) => candidate.node === node);
    const position = storedPosition(member);
    const isGatewayAlive = isPartitioned ? null : member.alive;
    const isAlive = role === 'witness' ? (etcdMember?.answers ?? null) : isGatewayAlive;
    return {
      node,
      name,
      role,
      position,
      alive: node === view.self || isAlive,
      behind: position === null ? null : Number(head - position),
      engine: etcdMember
        ? {
            state: etcdMember.state,
            version: etcdMember.version,
            leader: etcdMember.leader,
            answers: etcdMember.answers,
          }
        : null,
    };
  });
}
