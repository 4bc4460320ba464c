/** ClusterAdministration of a cluster member. */

import { createHash } from 'node:crypto';
import type { LocalLog } from '#consensus/local-log.ts';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import { rolesAfterAdmission } from '#domain/cluster/voters.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { ClusterError, clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import type { ClusterAdministration, RemoveRequest } from '#node/cluster/administration/port.ts';
import type { CaKeys } from '#node/cluster/membership/authorities/issue-certificates.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { readmitMember } from '#node/cluster/membership/generation/readmit-member.ts';
import { requestGeneration } from '#node/cluster/membership/generation/request-generation.ts';
import { admitMember, checkAdmission } from '#node/cluster/membership/join/admission.ts';
import { issueToken } from '#node/cluster/membership/join/join-token.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { type DrainState, isDrained, requestDrain } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { ClusterPort } from '#node/storage/ledger/cluster-port.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { requestHistoryHandover } from './history-handover.ts';
import { type DetailsPorts, loadMemberDetails } from './member-details.ts';
import type { Reconciler } from './reconciler.ts';

/** A drained gateway still records rejected connections, so a copy of its history is never quite up to date. */
const HISTORY_LAG_MS = 10_000;

export interface MemberAdministrationPorts extends DetailsPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: CaKeys & Pick<KeysPort, 'distributeClusterKey' | 'rotationProgress'>;
  readonly reconciler: Reconciler;
  readonly cluster: ClusterPort;
  readonly log: LocalLog;
  readonly client: Pick<PeerClient, 'request'>;
  save(file: ClusterFile): void;
  reopen(): void;
}

export function createMemberAdministration(ports: MemberAdministrationPorts): ClusterAdministration {
  const { quorum, gateways, reconciler } = ports;
  const currentPorts = () => ({ ...ports, administration: reconciler.administration(), nowMs: Date.now });
  return {
    async formCluster() {
      throw new ClusterError('already-member', 'This gateway is already a member of a cluster.');
    },
    async createToken(role, { actor, reason, atMs }) {
      const { cluster } = gateways;
      if (cluster.status !== 'formed')
        throw new ClusterError('not-member', "This gateway has not received the cluster's event log yet.");
      // Refuse a second voter before a machine is set up for it. A witness may get its token before the second gateway
      // joins.
      if (role === 'voter' && rolesAfterAdmission(cluster.members, role) === 'two-voters')
        throw clusterRefusalError('two-voters');
      const ca = fromBase64Url(cluster.authorities.gateway.certificate);
      const caSha256 = createHash('sha256').update(ca).digest('hex');
      return issueToken(quorum, caSha256, { role, by: actor, reason, atMs }).catch((error: Error) => {
        throw new ClusterError('no-quorum', `The cluster can make no changes now: ${error.message}`);
      });
    },
    admit: (request) => admitMember({ ...currentPorts(), file: ports.file() }, request),
    checkAdmission: (request) => checkAdmission({ ...currentPorts(), file: ports.file() }, request),
    remove: (request, meta) => removeMember(ports, request, meta),
    readmit: (node, request) => readmitMember(currentPorts(), node, request),
    recover: (request, meta) => requestGeneration(ports, request, meta),
    details: () => loadMemberDetails(ports),
  };
}

/**
 * Removes a member permanently. Once the event is recorded, no gateway talks to it and its signatures are no longer
 * valid. The reconciler then removes its vote and its etcd user, and replaces the cluster key.
 *
 * A live gateway must be drained first (node/cluster/shadow/owner/drain.ts). With `force`, the others instead deliver its
 * messages once it stops responding.
 *
 * Rejects with ClusterError or the log's errors.
 */
async function removeMember(
  { ledger, cluster, client, gateways }: MemberAdministrationPorts,
  { member: idOrName, toPair, force }: RemoveRequest,
  meta: CommandMeta,
): Promise<void> {
  // A removal reopens the log, which can drop the response. The caller then repeats its request.
  if (gateways.cluster.status === 'formed' && gateways.cluster.removed.includes(idOrName)) return;
  const { members, self } = await cluster.view();
  const member = members.find(({ node, name }) => node === idOrName || name === idOrName);
  if (!member) throw clusterRefusalError('unknown-member');
  if ((member.alive || member.node === self) && member.role !== 'witness' && !force) {
    const state = await requestDrain(client, member.node);
    if (state === null || !isDrained(state))
      throw new ClusterError('mail-under-way', notDrainedMessage(member.name, state));
    const handover = await requestHistoryHandover(client, member.node, meta.atMs - HISTORY_LAG_MS);
    if (handover?.isDone === false)
      throw new ClusterError(
        'mail-under-way',
        `${member.name} has history that no other gateway has copied yet.`,
      );
  }
  const command = { type: 'RemoveMember', node: member.node, toPair, at: meta.atMs } as const;
  const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
  if (result.kind === 'refused') throw clusterRefusalError(result.refusal);
}

function describeDrainProgress(state: DrainState | null): string {
  if (state === null) return 'does not report whether it has messages left';
  if (!state.draining)
    return `has not handed over its messages (${state.left} are left, and it accepts more)`;
  return `has ${state.left} messages left`;
}

function notDrainedMessage(name: string, state: DrainState | null): string {
  const progress = describeDrainProgress(state);
  const reason = state?.waitsFor ? `: ${state.waitsFor}` : '';
  return (
    `${name} is running and ${progress}${reason}. Both sealgate cluster remove and, on that machine, sealgate cluster leave drain it first; ` +
    'with --without-drain the others deliver its messages once it stops responding.'
  );
}
