/**
 * Cluster administration for operators and joining gateways. It is served by the `ledger` process, the only one with
 * etcd administrator credentials on a voter. Calls reject with ClusterError, whose code is sent as the IpcError code.
 */

import type { LocalLog } from '#consensus/local-log.ts';
import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import type {
  Admission,
  CheckRequest,
  JoinRequest,
  NewToken,
  Readmission,
  ReadmitRequest,
  Refusal,
} from '#node/cluster/membership/join-protocol.ts';
import type { ClusterPort } from '#node/storage/ledger/cluster-port.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { LedgerCalls } from '#node/storage/ledger/wire.ts';

/** An etcd member as etcd reports it. */
export interface EtcdMember {
  readonly node: string;
  readonly state: 'voter' | 'learner' | 'starting';
  /** Empty if the member does not respond. */
  readonly version: string;
  readonly leader: boolean;
  /** Whether the member responds. */
  readonly answers: boolean;
}

/** etcd's storage usage for the log. */
export interface EtcdStorage {
  /** Decimal positions of the last trimmed event and of the newest event. */
  readonly floor: string;
  readonly head: string;
  /** What prevents further trimming; empty if nothing does. */
  readonly heldBy: string;
  /** Database size of the largest responding member. */
  readonly bytes: number;
  readonly quotaBytes: number;
  /** Larger than expected: over a quarter of the quota. */
  readonly isLarge: boolean;
}

export interface ClusterDetails {
  readonly etcdMembers: readonly EtcdMember[];
  /** Storage usage. Null on a non-voting gateway, and while etcd does not respond. */
  readonly storage: EtcdStorage | null;
  /** The location of an external etcd; empty if etcd runs on the gateways. */
  readonly external: string;
  /** Current problems. */
  readonly warnings: readonly string[];
  /** Recommendations, such as to upgrade from a version with known faults. */
  readonly advice: readonly string[];
  /** Why the local etcd keeps exiting; empty if it is stable or none runs here. */
  readonly etcdFault: string;
  /** Long-running steps in progress, one sentence each. */
  readonly progress: readonly string[];
  /** The step in progress that will complete the set of voters; empty if there is none. */
  readonly settling: string;
  /** In a pair: etcd still has the member of the gateway that no longer votes. */
  readonly hasFormerVoter: boolean;
  /** A new generation was requested here and can still be cancelled. */
  readonly canCancelRecovery: boolean;
}

/** The details of a gateway that uses no etcd and has nothing to report. */
export const EMPTY_CLUSTER_DETAILS: ClusterDetails = {
  etcdMembers: [],
  external: '',
  storage: null,
  warnings: [],
  advice: [],
  etcdFault: '',
  progress: [],
  settling: '',
  hasFormerVoter: false,
  canCancelRecovery: false,
};

export interface RemoveRequest {
  /** A member's node id or name. */
  readonly member: string;
  /** Allows three voters to shrink to one voter and a standby if no member can take over the vote. */
  readonly toPair: boolean;
  readonly force: boolean;
}

export interface RecoverRequest {
  /** Node ids or names of the members that the operator confirms are permanently off. */
  readonly dead: readonly string[];
  /** Cancels the request, provided that nothing irreversible has happened yet. */
  readonly cancel: boolean;
}

/** The shared settings with which a cluster begins. */
export interface FoundingSettings {
  /** The values from the founder's `sealgate.yaml`. Null if it keeps them, and changes are not shared by default. */
  readonly moved: readonly SharedValue[] | null;
  /** Defaults for the entries that `moved` does not set. */
  readonly defaults: readonly SharedValue[];
}

export interface ClusterAdministration {
  /** Turns a standalone gateway into a cluster of one. The ledger is reopened afterwards. */
  formCluster(settings: FoundingSettings, meta: CommandMeta): Promise<void>;
  createToken(role: GatewayRole | 'auto', meta: CommandMeta): Promise<NewToken>;
  /** The token determines the role and the operator on whose behalf the member is admitted. */
  admit(request: JoinRequest): Promise<Admission>;
  /** Why `admit` would refuse the machine, or null. The token stays unused. */
  checkAdmission(request: CheckRequest): Promise<Refusal | null>;
  /** Removes a member permanently. Other gateways remove a live gateway only with `force`. */
  remove(request: RemoveRequest, meta: CommandMeta): Promise<void>;
  /** Readmits a gateway from an older generation. `node` comes from its certificate. */
  readmit(node: string, request: ReadmitRequest): Promise<Readmission>;
  /** Starts a new generation on this gateway, without the members named as dead. */
  recover(request: RecoverRequest, meta: CommandMeta): Promise<void>;
  details(): Promise<ClusterDetails>;
}

/** The calls that the `ledger` process serves, including those for cluster administration. */
export interface ClusterCalls extends LedgerCalls {
  'cluster.form'(params: { settings: FoundingSettings; meta: CommandMeta }): void;
  'cluster.token'(params: { role: GatewayRole | 'auto'; meta: CommandMeta }): NewToken;
  'cluster.admit'(request: JoinRequest): Admission;
  'cluster.checkAdmission'(request: CheckRequest): Refusal | null;
  'cluster.remove'(params: { request: RemoveRequest; meta: CommandMeta }): void;
  'cluster.readmit'(params: { node: string; request: ReadmitRequest }): Readmission;
  'cluster.recover'(params: { request: RecoverRequest; meta: CommandMeta }): void;
  'cluster.details'(): ClusterDetails;
}

/** An open log and its related services, whether embedded or replicated. */
export interface OpenedLedger {
  readonly log: LocalLog;
  /** Like the log's `append`, but only for formats that all gateways of the cluster can read (format-gate.ts). */
  readonly append: LedgerPort['append'];
  readonly cluster: ClusterPort;
  readonly administration: ClusterAdministration;
  /** Other gateways whose signatures appear in the log: node id → raw Ed25519 key. */
  signers(): Readonly<Record<string, Uint8Array>>;
  close(): Promise<void>;
}
