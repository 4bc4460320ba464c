/**
 * The cluster interface for a gateway's other processes, served by `ledger`, which holds the leases.
 *
 * A standalone gateway reports mode `single`, with itself as the only member and the leader of every job.
 * Errors: the IpcError codes `disconnected` and, for calls that need a quorum, `no-quorum`.
 */
import type { Subscription } from '#consensus/event-log.ts';
import type { Departure } from '#domain/cluster/departure.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';

export interface ClusterMember {
  readonly node: string;
  readonly name: string;
  readonly role: GatewayRole;
  readonly site: string;
  /** `host:port` of its `peer` process; empty for a witness. */
  readonly peerAddress: string;
  /** Whether it holds its lease, as far as this gateway knows. */
  readonly alive: boolean;
  /** Increases each time its spool is taken over or handed back. */
  readonly spoolEpoch: number;
  /** The gateway itself, unless its spool was taken over. */
  readonly spoolOwner: string;
  /** The position that it reports to have on disk; null if it has not reported yet. */
  readonly ackedPosition: bigint | null;
  /** The hosts that both claim to be this gateway, one with a copy of its data. Normally empty. */
  readonly twinHosts: readonly string[];
  readonly version: string;
  /** The newest log format that it reads (domain/kernel/log-format.ts). */
  readonly maxLogFormat: number;
}

export interface ClusterView {
  readonly mode: 'single' | 'voter' | 'client';
  readonly clusterId: string;
  readonly generation: number;
  readonly self: string;
  /** Whether the log is writable. */
  readonly quorum: boolean;
  /** Why the log is not writable. Empty if it is. */
  readonly reason: string;
  /** The cluster has gone on without this gateway, so it must neither accept nor deliver mail. */
  readonly superseded?: boolean;
  readonly members: readonly ClusterMember[];
  /** Removed gateways, whose accepted messages may still have to be taken over. */
  readonly formerMembers: readonly Pick<ClusterMember, 'node' | 'alive' | 'spoolEpoch' | 'spoolOwner'>[];
  /** The gateway that is handing over its messages, or null. */
  readonly departure: Departure | null;
  readonly spoolEpoch: number;
  /**
   * Until when this gateway's lease is guaranteed, in local process.hrtime.bigint() time; null in mode `single`. A new
   * lease is reported only after `spoolEpoch` and the owners have been read under it. No takeover is possible while it
   * lasts.
   */
  readonly leaseUntilNs: bigint | null;
}

/** The members other than this gateway and any witness. */
export const listOtherGateways = <Member extends Pick<ClusterMember, 'node' | 'role'>>(view: {
  readonly self: string;
  readonly members: readonly Member[];
}): Member[] => view.members.filter(({ node, role }) => node !== view.self && role !== 'witness');

export interface ClusterPort {
  view(): Promise<ClusterView>;
  /** Reports the view now and on every change. Resumes automatically after a ledger restart. */
  follow(onView: (view: ClusterView) => void): Subscription;
  /**
   * Takes over the spool of a gateway whose lease has expired, provided that its epoch is still `epoch`. Returns the
   * resulting state.
   */
  claimSpool(node: string, epoch: number): Promise<{ claimed: boolean; epoch: number; owner: string }>;
  /**
   * Reclaims this gateway's spool under a new epoch, provided that it is still at `epoch`: the last owner must be known
   * before etcd forgets it. Returns the resulting state.
   */
  renewSpool(epoch: number): Promise<{ renewed: boolean; epoch: number; owner: string }>;
  /** A job runs on one gateway at a time. True if this one holds its lock; each call renews the lease. */
  isLeader(job: string): Promise<boolean>;
}
