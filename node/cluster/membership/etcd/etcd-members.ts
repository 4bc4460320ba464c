/**
 * Reconciles etcd's membership with the voters in the event log: promotes learners, adds a witness and removes former
 * voters. Every voter runs it. All steps are idempotent and safe to run concurrently.
 *
 * A learner that has not caught up after five minutes is removed, so that another can join.
 */

import { EtcdRefusal } from '#consensus/etcd/call-failure.ts';
import type { Member } from '#consensus/etcd/cluster-messages.ts';
import type { MemberAddress } from '#consensus/etcd/command-line.ts';
import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { grantAdministratorAccess, revokeGatewayAccess } from '#consensus/etcd/gateway-access.ts';
import { QuorumError } from '#consensus/key-value-quorum.ts';
import type { ClusterMemberState } from '#domain/cluster/cluster.ts';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { urlToEndpoint } from './local-etcd.ts';

const STALLED_MS = 300_000; // The same as in k3s. A log tail of a quarter of the quota takes less time to copy.

export interface EtcdMembersPorts {
  readonly log: Log;
  /** Revokes the lease of a removed gateway, which might otherwise keep renewing it. */
  revokeLease(node: string): Promise<void>;
}

interface DesiredMembers {
  readonly members: readonly ClusterMemberState[];
  readonly removed: readonly string[];
}

export class EtcdMembers {
  readonly #ports: EtcdMembersPorts;
  readonly #revokedNodes = new Set<string>();
  readonly #administrators = new Set<string>();
  /** When each learner was first seen here, by peer address. */
  readonly #learners = new Map<string, number>();
  #step = '';

  constructor(ports: EtcdMembersPorts) {
    this.#ports = ports;
  }

  /** A sentence describing the step in progress; empty if there is none. */
  get step(): string {
    return this.#step;
  }

  async reconcile(administration: EtcdAdministration, desired: DesiredMembers): Promise<void> {
    await this.#grantAdministratorAccess(administration, desired.members);
    const desiredPeers = new Set(desired.members.filter(isVoting).map(({ etcdPeer }) => etcdPeer));
    const members = await administration.members();
    const learner = members.find((member) => member.learner);
    this.#step = learner ? 'a new voter is copying the etcd data' : '';
    if (learner) await this.#promote(administration, learner);
    else await addWitness(administration, desired.members, members);
    const voting = members.filter((member) => !member.learner);
    const hasAllVoters = [...desiredPeers].every((peer) =>
      voting.some(({ peerUrls }) => peerUrls.includes(peer)),
    );
    const surplus = nextMemberToRemove(members, desiredPeers, desired.members);
    // Add before removing, so that there are never too few voters. A dead member is the exception: it does not vote,
    // and etcd accepts no new member while it is listed.
    if (surplus && (hasAllVoters || (await isDead(administration, surplus, desired.members)))) {
      await administration.remove(surplus.id);
      this.#ports.log.info({ member: surplus.name }, 'removed from the voters');
    }
    for (const node of desired.removed) {
      if (this.#revokedNodes.has(node)) continue;
      await revokeGatewayAccess(administration, node);
      await this.#ports.revokeLease(node);
      this.#revokedNodes.add(node);
    }
  }

  /** A new voter cannot make itself an administrator. */
  async #grantAdministratorAccess(
    administration: EtcdAdministration,
    members: readonly ClusterMemberState[],
  ): Promise<void> {
    for (const { node, role } of members) {
      if (role !== 'voter' || this.#administrators.has(node)) continue;
      await grantAdministratorAccess(administration, node);
      this.#administrators.add(node);
    }
  }

  async #promote(administration: EtcdAdministration, { id, peerUrls, name }: Member): Promise<void> {
    const key = peerUrls.join(' ');
    const sinceMs = this.#learners.get(key) ?? performance.now();
    this.#learners.set(key, sinceMs);
    try {
      await administration.promote(id);
      this.#learners.delete(key);
      this.#step = '';
      this.#ports.log.info({ member: name }, 'a new voter');
    } catch (error) {
      if (!(error instanceof EtcdRefusal) && !(error instanceof QuorumError)) throw error;
      this.#step = `a new voter is copying the etcd data (${error.message})`;
      this.#ports.log.debug({ member: name, problem: error.message }, 'not promoted yet');
      if (performance.now() - sinceMs < STALLED_MS) return;
      await administration.remove(id);
      this.#learners.delete(key);
      this.#ports.log.warn(
        { member: name },
        'a new voter did not catch up and was removed; it may try again',
      );
    }
  }
}

/** Picks removed members before demoted ones, since the removed may be dead and cannot help the quorum for the next removal. */
function nextMemberToRemove(
  members: readonly Member[],
  desiredPeers: ReadonlySet<string>,
  knownMembers: readonly ClusterMemberState[],
): Member | null {
  const surplus = members.filter(({ peerUrls }) => !peerUrls.some((peer) => desiredPeers.has(peer)));
  const isKnown = ({ peerUrls }: Member): boolean =>
    knownMembers.some(({ etcdPeer }) => peerUrls.includes(etcdPeer));
  return surplus.find((member) => !isKnown(member)) ?? surplus[0] ?? null;
}

/** True if the member is no longer in the log and does not respond, so removing it loses no vote. */
async function isDead(
  administration: EtcdAdministration,
  { peerUrls, clientUrls, learner }: Member,
  knownMembers: readonly ClusterMemberState[],
): Promise<boolean> {
  if (learner || knownMembers.some(({ etcdPeer }) => peerUrls.includes(etcdPeer))) return false;
  const [clientUrl] = clientUrls;
  if (clientUrl === undefined) return true; // It has never started.
  return administration.status(urlToEndpoint(clientUrl)).then(
    () => false,
    () => true,
  );
}

/** The members as the etcd command line needs them, named by node id. etcd has no name for a member that has not started yet. */
export function toNamedMembers(
  members: readonly Member[],
  knownMembers: readonly Pick<ClusterMemberState, 'node' | 'etcdPeer'>[],
): (MemberAddress & { readonly learner: boolean })[] {
  return members.map(({ name, peerUrls: [peerUrl = ''], learner }) => {
    const member = knownMembers.find(({ etcdPeer }) => etcdPeer === peerUrl);
    return { name: member?.node ?? name, peerUrl, learner };
  });
}

/** A witness cannot add itself. It starts once it finds itself in the member list. */
async function addWitness(
  administration: EtcdAdministration,
  knownMembers: readonly ClusterMemberState[],
  etcdMembers: readonly Member[],
): Promise<void> {
  const isListed = ({ etcdPeer }: ClusterMemberState): boolean =>
    etcdMembers.some(({ peerUrls }) => peerUrls.includes(etcdPeer));
  const pendingWitness = knownMembers.find((member) => member.role === 'witness' && !isListed(member));
  // Add it after the gateways, because with one voter and a witness the loss of either would block changes.
  const areVotersListed = knownMembers.filter(({ role }) => role === 'voter').every(isListed);
  if (pendingWitness && areVotersListed) await administration.addLearner(pendingWitness.etcdPeer);
}
