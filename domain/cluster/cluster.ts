/**
 * Cluster membership, member roles and the current generation (the life of one etcd cluster; recovery from a lost majority
 * starts the next). Stream `cluster`.
 *
 * There are one, three or five voters, never four, and two only during a switchover. With two, losing either would
 * block changes, so the second gateway of a pair is a standby. When a third member joins, all three vote. Role changes
 * that follow from a command are recorded in the same batch.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import {
  advanceRenewal,
  decideRenewal,
  enterNewGeneration,
  evolveRenewal,
  type RenewalState,
} from './ca-renewal.ts';
import type { ClusterCommand, ClusterEvent, MemberAddresses, MemberDetails } from './cluster-messages.ts';
import {
  type Departure,
  type DepartureRefusal,
  decideDeparture,
  evolveDeparture,
  isDepartureInProgress,
} from './departure.ts';
import type { GatewayRole } from './gateway-role.ts';
import { decideSwitchover, isSwitchingOver, type SwitchoverRefusal } from './switchover.ts';
import { type RoleChange, rolesAfterAdmission, rolesAfterRemoval } from './voters.ts';

export const CLUSTER_STREAM = 'cluster';

export type ClusterRefusal =
  | 'already-formed'
  | 'not-formed'
  | 'name-taken'
  | 'removed-member'
  | 'not-the-next-generation'
  | 'external-engine'
  | DepartureRefusal
  | SwitchoverRefusal;

export type ClusterMemberState = MemberDetails & { readonly role: GatewayRole };

export type Cluster =
  | { readonly status: 'single' }
  | ({
      readonly status: 'formed';
      readonly clusterId: string;
      readonly generation: number;
      /** True with an external etcd, where no gateway ever votes. */
      readonly external: boolean;
      /** In order of admission. */
      readonly members: readonly ClusterMemberState[];
      /** Node ids of removed members. They can never rejoin. */
      readonly removed: readonly string[];
      /** The gateway being drained, if any. */
      readonly departure: Departure | null;
    } & RenewalState);

export type FormedCluster = Extract<Cluster, { status: 'formed' }>;

export const clusterDecider: Decider<ClusterCommand, ClusterEvent, Cluster, ClusterRefusal> = {
  initialState: { status: 'single' },
  schemas: {
    ClusterFormed: 1,
    ExternalEngineChosen: 1,
    GatewayAdmitted: 1,
    WitnessAdmitted: 1,
    GatewayRoleChanged: 1,
    MemberAddressesChanged: 1,
    GatewayRemoved: 1,
    WitnessRemoved: 1,
    GenerationStarted: 1,
    DivergenceFound: 1,
    ClusterKeyRotated: 1,
    NodeAuthoritiesAnnounced: 1,
    NodeAuthoritiesTaken: 1,
    NodeAuthoritiesAdvanced: 1,
    DepartureBegun: 1,
    DepartureCalledOff: 1,
    DepartureGivenUp: 1,
  },

  decide(command, cluster) {
    if (command.type === 'FormCluster')
      return cluster.status === 'single' ? decideFormation(command) : refuse('already-formed');
    if (cluster.status === 'single') return refuse('not-formed');
    if (isSwitchingOver(cluster.members) && changesMembers(command)) return refuse('switchover-running');
    switch (command.type) {
      case 'AdmitMember':
        return decideAdmission(command, cluster);
      case 'ChangeAddresses':
        return decideAddressChange(command, cluster);
      case 'RemoveMember':
        return decideRemoval(command, cluster);
      case 'CompleteDeparture': {
        const { node, startedAt, at } = command;
        const { departure } = cluster;
        if (!isDepartureInProgress(departure, node, startedAt) || departure.aim !== 'out') return accept();
        return decideRemoval({ type: 'RemoveMember', node, toPair: departure.toPair, at }, cluster);
      }
      case 'BeginDeparture':
      case 'CancelDeparture':
      case 'AbortDeparture':
        return decideDeparture(command, cluster);
      case 'BeginSwitchover':
      case 'EndSwitchover':
        return decideSwitchover(command, cluster);
      case 'StartGeneration':
        return startGeneration(command, cluster);
      case 'RecordDivergence': {
        const { node, generation, from, events, at } = command;
        return accept({ type: 'DivergenceFound', node, generation, from, events, at });
      }
      case 'RecordKeyRotation':
        return accept({ type: 'ClusterKeyRotated', rotation: command.rotation, at: command.at });
      case 'AnnounceAuthorities':
      case 'RecordAuthoritiesTaken': {
        const events = decideRenewal(command, cluster);
        return events ? accept(...events) : refuse('unknown-member');
      }
    }
  },

  evolve(cluster, event) {
    if (event.type === 'ClusterFormed') {
      const { clusterId, generation, authorities } = event;
      return {
        status: 'formed',
        clusterId,
        generation,
        authorities,
        external: false,
        members: [],
        removed: [],
        departure: null,
        renewal: null,
        areCaKeysExposed: false,
      };
    }
    if (cluster.status === 'single') return cluster;
    switch (event.type) {
      case 'ExternalEngineChosen':
        return { ...cluster, external: true };
      case 'GatewayAdmitted':
        return {
          ...cluster,
          members: [...cluster.members, { ...pickMemberDetails(event), role: event.role }],
        };
      case 'WitnessAdmitted':
        return {
          ...cluster,
          members: [...cluster.members, { ...pickMemberDetails(event), role: 'witness' }],
        };
      case 'GatewayRoleChanged':
        return withMemberChanged(cluster, event.node, { role: event.role });
      case 'MemberAddressesChanged':
        return withMemberChanged(cluster, event.node, pickAddresses(event));
      case 'GatewayRemoved':
      case 'WitnessRemoved': {
        const { node } = event;
        const members = cluster.members.filter((member) => member.node !== node);
        const areCaKeysExposed = cluster.areCaKeysExposed || event.type === 'GatewayRemoved';
        const departure = cluster.departure?.node === node ? null : cluster.departure;
        return { ...cluster, members, removed: [...cluster.removed, node], departure, areCaKeysExposed };
      }
      case 'GenerationStarted': // Cancels any departure, because all remaining gateways are needed.
        return enterNewGeneration(
          { ...cluster, generation: event.generation, departure: null },
          event.authorities,
        );
      case 'DepartureBegun':
      case 'DepartureCalledOff':
      case 'DepartureGivenUp':
        return { ...cluster, departure: evolveDeparture(cluster.departure, event) };
      case 'DivergenceFound':
      case 'ClusterKeyRotated':
        return cluster;
      case 'NodeAuthoritiesAnnounced':
      case 'NodeAuthoritiesTaken':
      case 'NodeAuthoritiesAdvanced':
        return evolveRenewal(cluster, event);
    }
  },
};

const changesMembers = (command: ClusterCommand): boolean =>
  ['AdmitMember', 'RemoveMember', 'CompleteDeparture'].includes(command.type) ||
  (command.type === 'BeginDeparture' && command.aim === 'out');

function decideFormation(
  command: Extract<ClusterCommand, { type: 'FormCluster' }>,
): Decision<ClusterEvent, ClusterRefusal> {
  const { clusterId, founder, authorities, external, at } = command;
  const externalEvents: ClusterEvent[] = external ? [{ type: 'ExternalEngineChosen', at }] : [];
  return accept(
    { type: 'ClusterFormed', clusterId, generation: 1, founder: founder.node, authorities, at },
    ...externalEvents,
    { type: 'GatewayAdmitted', ...pickMemberDetails(founder), role: external ? 'gateway' : 'voter', at },
  );
}

function decideAddressChange(
  command: Extract<ClusterCommand, { type: 'ChangeAddresses' }>,
  { members }: FormedCluster,
): Decision<ClusterEvent, ClusterRefusal> {
  const existing = members.find(({ node }) => node === command.node);
  if (!existing) return refuse('unknown-member');
  const addresses = pickAddresses(command);
  if (hasSameAddresses(existing, addresses)) return accept();
  return accept({ type: 'MemberAddressesChanged', node: existing.node, ...addresses, at: command.at });
}

function decideAdmission(
  { member, role, at }: Extract<ClusterCommand, { type: 'AdmitMember' }>,
  { members, removed, external }: FormedCluster,
): Decision<ClusterEvent, ClusterRefusal> {
  if (removed.includes(member.node)) return refuse('removed-member');
  const existing = members.find(({ node }) => node === member.node);
  if (existing) return existing.publicKey === member.publicKey ? accept() : refuse('name-taken');
  if (members.some(({ name }) => name === member.name)) return refuse('name-taken');
  if (external && role !== 'auto' && role !== 'gateway') return refuse('external-engine');
  const result = rolesAfterAdmission(members, external ? 'gateway' : role);
  if (typeof result === 'string') return refuse(result);
  const details = pickMemberDetails(member);
  const admitted: ClusterEvent =
    result.role === 'witness'
      ? { type: 'WitnessAdmitted', ...details, at }
      : { type: 'GatewayAdmitted', ...details, role: result.role, at };
  return accept(admitted, ...toRoleEvents(result.changes, at));
}

function decideRemoval(
  { node, toPair, at }: Extract<ClusterCommand, { type: 'RemoveMember' }>,
  { members, removed, renewal }: FormedCluster,
): Decision<ClusterEvent, ClusterRefusal> {
  if (removed.includes(node)) return accept();
  const leaving = members.find((member) => member.node === node);
  if (!leaving) return refuse('unknown-member');
  const result = rolesAfterRemoval(members, leaving, toPair);
  if (typeof result === 'string') return refuse(result);
  const remaining = members.filter((member) => member !== leaving);
  // The removal comes last, because a gateway that removes itself cannot sign any later event. Promotions come first,
  // so that no prefix of the log has too few voters.
  return accept(
    ...toRoleEvents(result, at),
    ...advanceRenewal(renewal, remaining, at),
    toRemovalEvent(leaving, at),
  );
}

/**
 * The survivor becomes the only voter, and the others follow it until they are admitted again. Dead members are removed
 * permanently.
 */
function startGeneration(
  command: Extract<ClusterCommand, { type: 'StartGeneration' }>,
  { generation, members, external }: FormedCluster,
): Decision<ClusterEvent, ClusterRefusal> {
  const { from, survivor, dead, authorities, at } = command;
  if (command.generation !== generation + 1) return refuse('not-the-next-generation');
  if (dead.includes(survivor)) return refuse('last-gateway');
  const dropped = members.filter(({ node, role }) => dead.includes(node) || role === 'witness');
  const remaining = members.filter((member) => !dropped.includes(member));
  if (!remaining.some(({ node }) => node === survivor)) return refuse('unknown-member');
  const roles = remaining.flatMap(({ node, role }): RoleChange[] => {
    const next = node === survivor && !external ? 'voter' : 'gateway';
    return next === role ? [] : [{ node, role: next }];
  });
  return accept(
    { type: 'GenerationStarted', generation: command.generation, from, dead, authorities, at },
    ...toRoleEvents(roles, at),
    ...dropped.map((member) => toRemovalEvent(member, at)),
  );
}

function toRemovalEvent({ node, role }: ClusterMemberState, at: Instant): ClusterEvent {
  return { type: role === 'witness' ? 'WitnessRemoved' : 'GatewayRemoved', node, at };
}

function toRoleEvents(changes: readonly RoleChange[], at: Instant): ClusterEvent[] {
  return changes.map(({ node, role }) => ({ type: 'GatewayRoleChanged', node, role, at }));
}

function withMemberChanged(
  cluster: FormedCluster,
  node: string,
  change: Partial<ClusterMemberState>,
): Cluster {
  const members = cluster.members.map((member) => (member.node === node ? { ...member, ...change } : member));
  return { ...cluster, members };
}

function pickMemberDetails(source: MemberDetails): MemberDetails {
  const { node, name, publicKey, nodeKey } = source;
  return { node, name, publicKey, nodeKey, ...pickAddresses(source) };
}

function pickAddresses({ site, peerAddress, etcdClient, etcdPeer }: MemberAddresses): MemberAddresses {
  return { site, peerAddress, etcdClient, etcdPeer };
}

function hasSameAddresses(a: MemberAddresses, b: MemberAddresses): boolean {
  return (
    a.site === b.site &&
    a.peerAddress === b.peerAddress &&
    a.etcdClient === b.etcdClient &&
    a.etcdPeer === b.etcdPeer
  );
}
