/** Commands, events and member data of the cluster decider (`cluster.ts`). */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import type { Instant } from '#domain/kernel/decider.ts';
import type { NodeAuthorities, RenewalCommand, RenewalEvent } from './authority-renewal.ts';
import type { DepartureCommand, DepartureEvent } from './departure.ts';
import type { GatewayRole } from './gateway-role.ts';

/** A member's addresses. The etcd addresses are recorded even while it is not a voter. */
export interface MemberAddresses {
  readonly site: string;
  /** `host:port`; empty for a witness. */
  readonly peerAddress: string;
  /** `https://host:port` of its etcd, for clients and for other members. */
  readonly etcdClient: string;
  readonly etcdPeer: string;
}

export interface MemberFacts extends MemberAddresses {
  readonly node: string;
  readonly name: string;
  /**
   * The raw Ed25519 key that verifies its events, and the raw X25519 key that the cluster key is sealed to. Empty for a
   * witness.
   */
  readonly publicKey: Base64Url;
  readonly nodeKey: Base64Url;
}

interface DivergenceFacts {
  readonly node: string;
  readonly generation: number;
  readonly from: string;
  readonly events: number;
}

export type ClusterCommand =
  | {
      readonly type: 'FormCluster';
      readonly clusterId: string;
      readonly founder: MemberFacts;
      readonly authorities: NodeAuthorities;
      /** The cluster uses an external etcd, so no gateway votes. */
      readonly external: boolean;
      readonly at: Instant;
    }
  | {
      readonly type: 'AdmitMember';
      readonly member: MemberFacts;
      /** `auto` picks the role that the cluster needs. */
      readonly role: GatewayRole | 'auto';
      readonly at: Instant;
    }
  | ({ readonly type: 'ChangeAddresses'; readonly node: string; readonly at: Instant } & MemberAddresses)
  | {
      readonly type: 'RemoveMember';
      readonly node: string;
      /** Allows three voters to shrink to one voter and a standby if no member can take over the vote. */
      readonly toPair: boolean;
      readonly at: Instant;
    }
  /** The departing gateway has been drained. `begun` is the `at` of that departure. */
  | {
      readonly type: 'CompleteDeparture';
      readonly node: string;
      readonly begun: Instant;
      readonly at: Instant;
    }
  | {
      readonly type: 'StartGeneration';
      readonly generation: number;
      /** Decimal position of the last event that the new generation took over. */
      readonly from: string;
      readonly survivor: string;
      readonly dead: readonly string[];
      readonly authorities: NodeAuthorities;
      readonly at: Instant;
    }
  | ({ readonly type: 'RecordDivergence'; readonly at: Instant } & DivergenceFacts)
  | { readonly type: 'RecordKeyRotation'; readonly rotation: string; readonly at: Instant }
  | RenewalCommand
  | DepartureCommand;

export type ClusterEvent =
  | {
      readonly type: 'ClusterFormed';
      readonly clusterId: string;
      readonly generation: number;
      readonly founder: string;
      readonly authorities: NodeAuthorities;
      readonly at: Instant;
    }
  | { readonly type: 'ExternalEngineChosen'; readonly at: Instant }
  | ({ readonly type: 'GatewayAdmitted'; readonly role: GatewayRole; readonly at: Instant } & MemberFacts)
  | ({ readonly type: 'WitnessAdmitted'; readonly at: Instant } & MemberFacts)
  | {
      readonly type: 'GatewayRoleChanged';
      readonly node: string;
      readonly role: GatewayRole;
      readonly at: Instant;
    }
  | ({
      readonly type: 'MemberAddressesChanged';
      readonly node: string;
      readonly at: Instant;
    } & MemberAddresses)
  | { readonly type: 'GatewayRemoved'; readonly node: string; readonly at: Instant }
  | { readonly type: 'WitnessRemoved'; readonly node: string; readonly at: Instant }
  | {
      readonly type: 'GenerationStarted';
      readonly generation: number;
      readonly from: string;
      readonly dead: readonly string[];
      readonly authorities: NodeAuthorities;
      readonly at: Instant;
    }
  | ({ readonly type: 'DivergenceFound'; readonly at: Instant } & DivergenceFacts)
  | { readonly type: 'ClusterKeyRotated'; readonly rotation: string; readonly at: Instant }
  | RenewalEvent
  | DepartureEvent;
