/** The cluster for the admin server: members, condition, and the changes of membership. */
import type { DepartureAim } from '#domain/cluster/departure.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import type { EtcdStorage } from '#node/cluster/administration/port.ts';
import type { ReplacementPlan, ReplacementRow } from '#node/cluster/membership/member/replacement-steps.ts';
import type { Uncopied } from '#node/cluster/shadow/uncopied.ts';
import type { ClusterCondition } from './cluster-condition.ts';

/** The cluster as health needs it. */
export interface ClusterGlance {
  readonly condition: ClusterCondition;
  readonly generation: number;
  readonly members: readonly MemberGlance[];
  /** How much of the log the engine holds, as far as it is known here. */
  readonly room: EtcdStorage | null;
  /** Why the own etcd does not stay up; empty: it does, or none runs here. */
  readonly engineFault: string;
}

export interface MemberGlance {
  readonly name: string;
  readonly role: GatewayRole;
  readonly isSelf: boolean;
  /** null: not known here, as of a witness on a gateway that does not vote, and of the others without a quorum. */
  readonly alive: boolean | null;
  /** Events that it had not confirmed as stored at its last report; null without a report, or for a witness. */
  readonly behind: number | null;
  /** Two machines that say to be this member; empty: there is one. */
  readonly twinHosts: readonly string[];
}

export interface ClusterMemberRow extends MemberGlance {
  readonly node: string;
  readonly site: string;
  readonly peerAddress: string;
  readonly version: string;
  /** The decimal position that it reports as stored; null without a report. */
  readonly position: string | null;
  /** Grows each time its spool is taken over or taken back. */
  readonly spoolEpoch: number;
  /** Another one when its spool was taken over. */
  readonly spoolOwner: string;
  /** Its member of the engine, as a voter sees it; null for one without, and on a gateway that does not vote. */
  readonly engine: {
    readonly state: 'voter' | 'learner' | 'starting';
    readonly version: string;
    readonly leader: boolean;
    readonly answers: boolean;
  } | null;
}

/** Of the member with this node id and name. */
export interface PlannedReplacement extends ReplacementPlan {
  readonly node: string;
  readonly name: string;
}

/** A gateway that is being drained. */
export interface DepartureRow {
  readonly node: string;
  readonly name: string;
  /** `out`: it is removed when nothing is left on it; `empty`: it stays a member without mails. */
  readonly aim: DepartureAim;
  /** Why, as the operator said who asked for it. */
  readonly reason: string;
  readonly sinceMs: number;
  /** Why it did not come about, a sentence: it accepts mail again. Empty while it is under way. */
  readonly givenUp: string;
}

/** The accepted messages that are on this gateway only. */
export interface UncopiedRow extends Uncopied {
  readonly node: string;
  readonly name: string;
}

export interface ClusterStatus {
  readonly mode: 'single' | 'voter' | 'client';
  readonly clusterId: string;
  readonly generation: number;
  readonly self: string;
  /** null on a gateway on its own. */
  readonly condition: ClusterCondition | null;
  /** Changes can be made; `reason` says why not. */
  readonly writable: boolean;
  readonly reason: string;
  /** Where the database of the cluster is when it is an etcd of the operator's own; else empty. */
  readonly external: string;
  readonly members: readonly ClusterMemberRow[];
  /** How much of the log the engine holds; null on a gateway that does not vote, and while it does not answer. */
  readonly room: EtcdStorage | null;
  /** Sentences for operators: what is wrong now. */
  readonly warnings: readonly string[];
  /** One row for each running gateway that has messages without a second copy. */
  readonly uncopied: readonly UncopiedRow[];
  /** What is well, and could be better. */
  readonly advice: readonly string[];
  /** Long steps under way, one sentence each. */
  readonly progress: readonly string[];
  /** The one after which all vote that shall; empty when none is under way. */
  readonly settling: string;
  /** Histories of older generations that were brought back: kept on that gateway, not part of the log. */
  readonly divergences: readonly {
    readonly node: string;
    readonly generation: number;
    readonly from: string;
    readonly events: number;
    readonly atMs: number;
  }[];
  /** null: no gateway is leaving. */
  readonly departure: DepartureRow | null;
  /** null: nobody is being replaced. */
  readonly replacement: ReplacementRow | null;
  /** A new generation was asked for here, and can still be called off. */
  readonly mayCallOff: boolean;
}
