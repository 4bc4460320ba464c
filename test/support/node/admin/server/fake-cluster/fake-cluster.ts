/**
 * The services that need other gateways and etcd, as fakes whose state a test sets. test/cluster/ tests the real ones.
 * At first the cluster is a healthy pair with a witness.
 */
import type { Replacement } from '#domain/cluster/replacement.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import type { UpgradeRow } from '#node/admin/features/system/upgrade/upgrade-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { planReplacement, toReplacementRow } from '#node/cluster/membership/member/replacement-steps.ts';
import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import type { RunningWeb } from '../running-web.ts';
import {
  buildHistoryStatus,
  buildReplacement,
  pairWithWitness,
  withDeparture,
  withoutMember,
} from './cluster-states.ts';
import { fakeDivergences } from './fake-divergences.ts';
import { fakeDrill } from './fake-drill.ts';
import { fakeEndpoints } from './fake-endpoints.ts';
import { fakeServiceAddress } from './fake-service-address.ts';
import { fakeUpgrade } from './fake-upgrade.ts';

export interface FakeCluster {
  cluster: ClusterStatus;
  drain: DrainState;
  replacing: (Replacement & { readonly reason: string }) | null;
  upgrade: UpgradeRow | null;
  keyHome: MasterKeyStatus;
  /** What the fakes were asked to do. */
  readonly commands: { name: string; by: Actor }[];
}

type Done = (name: string, by: Actor) => void;

/** Replaces those services of `web`. */
export function fakeCluster({ services }: RunningWeb): FakeCluster {
  const state: FakeCluster = {
    cluster: pairWithWitness,
    drain: { draining: false, left: 5, inLine: 0, queued: 3, held: 2, handedOver: 0, waitsFor: '' },
    replacing: null,
    upgrade: null,
    keyHome: { home: 'software', move: null, gateways: [], missing: [], surplus: [] },
    commands: [],
  };
  const recordCommand: Done = (name, by) => void state.commands.push({ name, by });
  Object.assign(services, {
    cluster: fakeMembership(state, recordCommand),
    masterKey: fakeMasterKey(state, recordCommand),
    upgrade: fakeUpgrade(state, recordCommand),
    divergences: fakeDivergences(state, recordCommand),
    drill: fakeDrill(recordCommand),
    serviceAddress: fakeServiceAddress(recordCommand),
    endpoints: fakeEndpoints,
  });
  return state;
}

function fakeMembership(state: FakeCluster, done: Done): AdminServices['cluster'] {
  const findMember = (node: string | undefined) =>
    state.cluster.members.find((member) => member.node === node)!;
  return {
    status: async () => {
      const { cluster, replacing } = advance(state);
      return { ...cluster, replacement: replacing && toReplacementRow(cluster, replacing) };
    },
    history: async () => buildHistoryStatus(state.cluster),
    plan: async () => ['etcd 3.5.33 is started on 127.0.0.1:2379 and 127.0.0.1:2380'],
    init: async (_, by) => {
      state.cluster = pairWithWitness;
      done('init', by);
    },
    drain: async ({ member, on }, by) => {
      done(`drain ${member}${on ? '' : ' ended'}`, by);
      state.cluster = on
        ? withDeparture(state.cluster, member, 'empty', by)
        : { ...state.cluster, departure: null };
      state.drain = { ...state.drain, draining: on };
      return state.drain;
    },
    draining: async () => state.drain,
    takeOut: async ({ member, withoutDrain }, by) => {
      done(`take out ${member}${withoutDrain ? ' without drain' : ''}`, by);
      const leaves = !withoutDrain && findMember(member).alive;
      state.cluster = leaves
        ? withDeparture(state.cluster, member, 'out', by)
        : withoutMember(state.cluster, member);
      state.drain = { ...state.drain, draining: leaves === true };
      return { leaves: leaves === true };
    },
    remove: async ({ member, force }, by) => {
      state.cluster = withoutMember(state.cluster, member);
      done(`remove ${member}${force ? ' forced' : ''}`, by);
    },
    recoverPlan: async () => ({ upToDateAtMs: Date.UTC(2026, 2, 2, 8, 15) }),
    recover: async ({ dead, cancel }, by) =>
      done(cancel ? 'recovery called off' : `recover ${dead.join(' ')}`, by),
    replacePlan: async ({ member }) => {
      const lost = findMember(member);
      return { node: lost.node, name: lost.name, ...planReplacement(state.cluster, lost) };
    },
    replace: async ({ member, withoutDrain }, by) => {
      const lost = findMember(member);
      const begun = state.replacing ?? buildReplacement(state.cluster, lost, by.atMs);
      state.replacing = { ...begun, withoutDrain, reason: by.reason };
      state.cluster = { ...state.cluster, departure: null };
      done(`replace ${member}${withoutDrain ? ' without drain' : ''}`, by);
    },
    switchoverPlan: async ({ member }) => {
      const { node, name } = findMember(member);
      return { node, name, from: state.cluster.members[0]!.name, state: 'possible' };
    },
    switchover: async ({ member }, by) => {
      const { node, name } = findMember(member);
      state.cluster = { ...state.cluster, switchover: { node, name, stage: 'joining', givenUp: '' } };
      done(`switch over to ${member}`, by);
      return { node, name, from: state.cluster.members[0]!.name, state: 'running' };
    },
    endReplacement: async (by) => {
      state.replacing = null;
      done('replacement ended', by);
    },
    token: async ({ role }, by) => {
      done(`token ${role}`, by);
      return {
        token: `SG1.${'Zm9vYmFy'.repeat(12)}`,
        expiresAtMs: Date.now() + 3_600_000,
        address: '192.0.2.10:2528',
      };
    },
  };
}

/** What the cluster does by itself: a drained gateway leaves, and a replacement advances. */
function advance(state: FakeCluster): FakeCluster {
  const { departure } = state.cluster;
  const isReady = departure?.aim === 'out' && departure.givenUp === '' && state.drain.left === 0;
  if (isReady) state.cluster = withoutMember(state.cluster, departure.node);
  const { replacing } = state;
  if (!replacing) return state;
  const { now } = toReplacementRow(state.cluster, replacing);
  if (now.stage === 'done') state.replacing = null;
  if (now.stage !== 'remove' || state.cluster.departure !== null) return state;
  const { node, role, withoutDrain, reason, at: atMs } = replacing;
  const member = state.cluster.members.find((member) => member.node === node);
  const leaves = role !== 'witness' && member?.alive === true && !withoutDrain;
  const by = { reason, atMs };
  state.cluster = leaves ? withDeparture(state.cluster, node, 'out', by) : withoutMember(state.cluster, node);
  return state;
}

function fakeMasterKey(state: FakeCluster, done: Done): AdminServices['masterKey'] {
  return {
    status: async () => state.keyHome,
    async move({ to }, by) {
      done(`move the cluster key: ${to}`, by);
      const move = { to, sinceMs: by.atMs, by: by.actor, reason: by.reason };
      state.keyHome = {
        ...state.keyHome,
        move: { ...move, progress: { done: 120, of: 480 }, problem: '' },
      };
    },
  };
}
