/**
 * The cluster in the admin API: members, condition and membership changes. A generation is the life of one etcd
 * cluster; recovering from a lost majority starts a new one. A witness votes but processes no mail.
 */

import type { DepartureGoal } from '#domain/cluster/departure.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import type { EtcdStorage } from '#node/cluster/administration/port.ts';
import type { ReplacementPlan, ReplacementRow } from '#node/cluster/membership/member/replacement-steps.ts';
import type { UncopiedMessages } from '#node/cluster/shadow/protocol/uncopied.ts';
import type { OfflineStatus } from '#node/storage/ledger/offline-port.ts';
import type { ClusterCondition } from './cluster-condition.ts';

/** A summary of the cluster for the status page. */
export interface ClusterSummary {
  readonly condition: ClusterCondition;
  readonly generation: number;
  readonly members: readonly MemberSummary[];
  /** The event log's storage use in etcd, if known on this gateway. */
  readonly room: EtcdStorage | null;
  /** Why the local etcd keeps failing; empty if it is healthy or none runs here. */
  readonly engineFault: string;
  /** `isStuck`: there has been a majority for a while, and the changes have not been merged. */
  readonly offline: OfflineStatus & { readonly isStuck: boolean };
}

export interface MemberSummary {
  readonly node: string;
  readonly name: string;
  readonly role: GatewayRole;
  readonly isSelf: boolean;
  /** Null if unknown: for a witness seen from a non-voting gateway. Without a quorum: whether it responds to this gateway. */
  readonly alive: boolean | null;
  /** Events that it had not confirmed as stored at its last report. Null without a report, or for a witness. */
  readonly behind: number | null;
  /** The hosts, if two of them claim to be this member; otherwise empty. */
  readonly twinHosts: readonly string[];
  /** How far its clock is ahead of this gateway's; null if unknown. */
  readonly clockOffsetMs: number | null;
  /** Why it accepts no mail although it is running; null if no cause is known. */
  readonly refusal: 'disk-full' | 'drained' | 'run-level' | null;
}

export interface ClusterMemberRow extends MemberSummary {
  readonly site: string;
  readonly peerAddress: string;
  readonly version: string;
  /** The event log position that it reports as stored, in decimal; null without a report. */
  readonly position: string | null;
  /** Increases each time its spool is taken over or handed back. */
  readonly spoolEpoch: number;
  /** The member that owns its spool, which differs after a takeover. */
  readonly spoolOwner: string;
  /** Its etcd member as seen by a voter. Null if it has none, and on a non-voting gateway. */
  readonly engine: {
    readonly state: 'voter' | 'learner' | 'starting';
    readonly version: string;
    readonly leader: boolean;
    /** Whether it responds. */
    readonly answers: boolean;
  } | null;
}

/** The replacement plan for one member. */
export interface PlannedReplacement extends ReplacementPlan {
  readonly node: string;
  readonly name: string;
}

/** The gateway of a pair that is to become the voter. */
export interface SwitchoverPlan {
  readonly node: string;
  readonly name: string;
  /** The name of the other gateway. */
  readonly from: string;
  /** `done`: it is the voter already. */
  readonly state: 'possible' | 'running' | 'done';
}

/** A switchover to the gateway with this node ID and name. */
export interface SwitchoverRow {
  readonly node: string;
  readonly name: string;
  /** `joining`: it is copying the etcd data. `leaving`: it is the voter, and the other gateway is leaving etcd. */
  readonly stage: 'joining' | 'leaving' | 'undone';
  /** Why the switchover was undone; otherwise empty. */
  readonly givenUp: string;
}

/** A gateway that is being drained. */
export interface DepartureRow {
  readonly node: string;
  readonly name: string;
  /** `out`: it is removed once it has no messages left. `empty`: it remains a member. */
  readonly aim: DepartureGoal;
  /** The reason given by the operator who requested the drain. */
  readonly reason: string;
  readonly sinceMs: number;
  /** Why the drain was abandoned, after which the gateway accepts mail again. Empty while it is in progress. */
  readonly givenUp: string;
}

/** The accepted messages that are on this gateway only. */
export interface UncopiedRow extends UncopiedMessages {
  readonly node: string;
  readonly name: string;
}

export interface ClusterStatus {
  readonly mode: 'single' | 'voter' | 'client';
  readonly clusterId: string;
  readonly generation: number;
  readonly self: string;
  /** Null on a standalone gateway. */
  readonly condition: ClusterCondition | null;
  /** Whether changes are possible. If not, `reason` says why. */
  readonly writable: boolean;
  readonly reason: string;
  /** The location of the external etcd, if the cluster uses one; otherwise empty. */
  readonly external: string;
  readonly members: readonly ClusterMemberRow[];
  /** The event log's storage use in etcd. Null on a non-voting gateway, and while etcd does not respond. */
  readonly room: EtcdStorage | null;
  /** Current problems, one sentence each. */
  readonly warnings: readonly string[];
  /** One row for each running gateway that has messages without a second copy. */
  readonly uncopied: readonly UncopiedRow[];
  /** Whether `spool.shadow` is still `auto` here, so that nobody has chosen what a cut-off site does. */
  readonly isCutOffChoiceOpen: boolean;
  /** Recommendations, one sentence each. */
  readonly advice: readonly string[];
  /** Long-running steps in progress, one sentence each. */
  readonly progress: readonly string[];
  /** The running step after which all intended voters will vote; empty if there is none. */
  readonly settling: string;
  /** Divergent histories from older generations. They are kept on that gateway, outside the event log, until an operator dismisses them. */
  readonly divergences: readonly {
    readonly node: string;
    readonly generation: number;
    readonly from: string;
    readonly events: number;
    readonly atMs: number;
  }[];
  /** Null if no gateway is being drained. */
  readonly departure: DepartureRow | null;
  /** Null unless a switchover is in progress, or has been undone and the members have not changed since. */
  readonly switchover: SwitchoverRow | null;
  /** Null if no member is being replaced. */
  readonly replacement: ReplacementRow | null;
  /** Whether a new generation was requested on this gateway and can still be cancelled. */
  readonly mayCallOff: boolean;
}
