/**
 * Commands, events and member data of the cluster decider (`cluster.ts`). A generation is the life of one etcd cluster;
 * recovery from a lost majority starts the next. A divergence is a run of events that only an older generation has.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import type { Instant, Timed } from '#domain/kernel/decider.ts';
import type { NodeCas, RenewalCommand, RenewalEvent } from './ca-renewal.ts';
import type { DepartureCommand, DepartureEvent } from './departure.ts';
import type { GatewayRole } from './gateway-role.ts';
import type { SwitchoverCommand } from './switchover.ts';

/** A member's addresses. The etcd addresses are recorded even while it is not a voter. */
export interface MemberAddresses {
  readonly site: string;
  /** `host:port`; empty for a witness. */
  readonly peerAddress: string;
  /** `https://host:port` of its etcd, for clients and for other members. */
  readonly etcdClient: string;
  readonly etcdPeer: string;
}

export interface MemberDetails extends MemberAddresses {
  readonly node: string;
  readonly name: string;
  /**
   * The raw Ed25519 key that verifies its events, and the raw X25519 key that the cluster key is sealed to. Empty for a
   * witness.
   */
  readonly publicKey: Base64Url;
  readonly nodeKey: Base64Url;
}

interface DivergenceDetails {
  readonly node: string;
  readonly generation: number;
  readonly from: string;
  readonly events: number;
}

export type ClusterCommand = Timed<
  | {
      type: 'FormCluster';
      clusterId: string;
      founder: MemberDetails;
      authorities: NodeCas;
      /** The cluster uses an external etcd, so no gateway votes. */
      external: boolean;
    }
  | {
      type: 'AdmitMember';
      member: MemberDetails;
      /** `auto` picks the role that the cluster needs. */
      role: GatewayRole | 'auto';
    }
  | ({ type: 'ChangeAddresses'; node: string } & MemberAddresses)
  | {
      type: 'RemoveMember';
      node: string;
      /** Allows three voters to shrink to one voter and a standby if no member can take over the vote. */
      toPair: boolean;
    }
  /** The departing gateway has been drained. `startedAt` identifies that departure. */
  | { type: 'CompleteDeparture'; node: string; startedAt: Instant }
  | {
      type: 'StartGeneration';
      generation: number;
      /** Decimal position of the last event that the new generation took over. */
      from: string;
      survivor: string;
      dead: readonly string[];
      authorities: NodeCas;
    }
  | ({ type: 'RecordDivergence' } & DivergenceDetails)
  | { type: 'RecordKeyRotation'; rotation: string }
  | RenewalCommand
  | DepartureCommand
  | SwitchoverCommand
>;

export type ClusterEvent = Timed<
  | {
      type: 'ClusterFormed';
      clusterId: string;
      generation: number;
      founder: string;
      authorities: NodeCas;
    }
  /** The cluster uses an external etcd. */
  | { type: 'ExternalEngineChosen' }
  | ({ type: 'GatewayAdmitted'; role: GatewayRole } & MemberDetails)
  | ({ type: 'WitnessAdmitted' } & MemberDetails)
  | { type: 'GatewayRoleChanged'; node: string; role: GatewayRole }
  | ({ type: 'MemberAddressesChanged'; node: string } & MemberAddresses)
  | { type: 'GatewayRemoved'; node: string }
  | { type: 'WitnessRemoved'; node: string }
  | {
      type: 'GenerationStarted';
      generation: number;
      from: string;
      dead: readonly string[];
      authorities: NodeCas;
    }
  | ({ type: 'DivergenceFound' } & DivergenceDetails)
  | { type: 'ClusterKeyRotated'; rotation: string }
  | RenewalEvent
  | DepartureEvent
>;
