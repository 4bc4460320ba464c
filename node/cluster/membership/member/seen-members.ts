/** The members of the cluster as they are now, out of the ledger's view, the log and the engine. Pure. */
import type { LogStatus } from '#consensus/event-log.ts';
import type { ClusterDetails, EtcdMember } from '#node/cluster/administration/port.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';

export interface ClusterFacts {
  readonly view: ClusterView;
  readonly log: LogStatus;
  /** Empty on a gateway that does not vote. */
  readonly engine: readonly EtcdMember[];
}

export interface SeenMember extends Pick<ClusterMember, 'node' | 'name' | 'role'> {
  /** null: nobody can say. */
  readonly alive: boolean | null;
  /** How many events it lacks by its own word; null when it has told nothing. */
  readonly behind: number | null;
  readonly engine: Omit<EtcdMember, 'node'> | null;
}

/** What is seen of the cluster. */
export interface SeenCluster {
  readonly mode: 'single' | 'voter' | 'client';
  readonly members: readonly SeenMember[];
  /** Changes can be made; `reason` says why not. */
  readonly writable: boolean;
  readonly reason: string;
  /** The long step after which all vote that shall; empty when none is under way. */
  readonly settling: string;
}

export function seenCluster(
  view: ClusterView,
  log: LogStatus,
  { engine, settling }: Pick<ClusterDetails, 'engine' | 'settling'>,
): SeenCluster {
  const { mode, quorum: writable, reason } = view;
  return { mode, members: seenMembers({ view, log, engine }), writable, reason, settling };
}

/** `position`: the last event that it has on disk, by its own word. */
export function seenMembers({
  view,
  log,
  engine,
}: ClusterFacts): (SeenMember & { readonly position: bigint | null })[] {
  const isCutOff = log.obstacle === 'no-quorum' || log.obstacle === 'fenced';
  const positionOf = ({ node, ackedPosition }: ClusterMember): bigint | null =>
    node === view.self ? log.localHead : ackedPosition;
  const head = view.members.map(positionOf).reduce<bigint>((a, b) => (b !== null && b > a ? b : a), 0n);
  return view.members.map((member) => {
    const { node, name, role } = member;
    const found = engine.find((one) => one.node === node);
    const position = positionOf(member);
    const there = role === 'witness' ? (found?.answers ?? null) : isCutOff ? null : member.alive;
    return {
      ...{ node, name, role, position },
      alive: node === view.self || there,
      behind: position === null ? null : Number(head - position),
      engine: found
        ? { state: found.state, version: found.version, leader: found.leader, answers: found.answers }
        : null,
    };
  });
}
