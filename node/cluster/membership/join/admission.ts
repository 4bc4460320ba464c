/**
 * Admits a gateway that presents a join token: records it in the log, registers it with etcd, and gives it the cluster
 * key and its certificates.
 *
 * Every step is idempotent, so an interrupted join is completed by retrying with the same token. Only a caller that
 * knows the token's secret learns why it is refused.
 */

import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { grantGatewayAccess } from '#consensus/etcd/gateway-access.ts';
import { type KeyValueQuorum, QuorumError } from '#consensus/key-value-quorum.ts';
import { SHARED_SETTINGS_STREAM, sharedSettingsDecider } from '#domain/admin/setup/shared-settings.ts';
import { additionalTrustedCas, renewalForWitness } from '#domain/cluster/ca-renewal.ts';
import { CLOCK_TOLERANCE_MS } from '#domain/cluster/clock-drift.ts';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { MemberDetails } from '#domain/cluster/cluster-messages.ts';
import { type PartitionPolicy, partitionPolicySetting } from '#domain/cluster/cut-off-site.ts';
import { KEY_STORE_STREAM, keyStoreDecider } from '#domain/cluster/master-key-store.ts';
import { isSwitchingOver } from '#domain/cluster/switchover.ts';
import { LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { type CaKeys, issueCertificates } from '#node/cluster/membership/authorities/issue-certificates.ts';
import { type ClusterFile, type KnownMember, toKnownMember } from '#node/cluster/membership/cluster-file.ts';
import { etcdPrefix } from '#node/cluster/membership/etcd/etcd-access.ts';
import { toNamedMembers } from '#node/cluster/membership/etcd/etcd-members.ts';
import { ADMITTED_PREFIX, jsonBytes } from '#node/cluster/membership/etcd/member-keys.ts';
import {
  type Admission,
  type Candidate,
  type CheckRequest,
  decodeCertificates,
  encodeCertificates,
  JOIN_REFUSALS,
  type JoinRefusal,
  type JoinRequest,
  type Refusal,
} from '#node/cluster/membership/join-protocol.ts';
import { toMemberHosts } from '#node/cluster/membership/own-addresses.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { RELEASE, VERSION } from '#node/platform/runtime/version.ts';
import {
  type CommandMeta,
  errorCode,
  execute,
  loadState,
  metaForStep,
} from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';
import { claimToken, inspectToken, type TokenRequest } from './join-token.ts';

export interface AdmissionPorts {
  readonly quorum: Pick<KeyValueQuorum, 'txn' | 'range'>;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: CaKeys & Pick<KeysPort, 'distributeClusterKey'>;
  /** Null on a non-voting gateway and with an external etcd. */
  readonly administration: EtcdAdministration | null;
  readonly gateways: GatewaysProjection;
  readonly file: ClusterFile;
  readonly nowMs: () => number;
}

const refuse = (refusal: JoinRefusal, detail = ''): Refusal => ({ kind: 'refused', refusal, detail });

export async function admitMember(ports: AdmissionPorts, request: JoinRequest): Promise<Admission> {
  const { quorum, ledger, keys, administration, file } = ports;
  const atMs = ports.nowMs();
  try {
    const claimed = await claimToken(quorum, { id: request.tokenId, secret: request.secret }, request, atMs);
    if ('refusal' in claimed) return refuse(claimed.refusal);
    const { role } = claimed.token;
    const refusal = await findRefusal(ports, request, role, atMs);
    if (refusal) return refusal;
    const member = toMemberDetails(request);
    const { by: actor, reason } = claimed.token;
    const meta = { requestId: `join|${request.tokenId}`, actor, reason, atMs };
    const command = { type: 'AdmitMember', member, role, at: atMs } as const;
    const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
    if (result.kind === 'refused') return refuse(asJoinRefusal(result.refusal));
    if (result.state.status !== 'formed') throw new Error('the admitting cluster has no members');
    const { generation, members } = result.state;
    const renewed = (request.witness ? renewalForWitness(result.state) : null) ?? result.state;
    const { authorities } = renewed;
    const admitted = members.find(({ node }) => node === member.node);
    if (!admitted) return refuse('removed-member');
    if (admitted.role !== 'witness') await provisionGateway(ports, request);
    if (request.whenCutOff && !request.witness) await recordPartitionPolicy(ports, request.whenCutOff, meta);
    const hosts = toMemberHosts(member.node, member);
    const publicKeys = decodeCertificates(request.publicKeys);
    const certificates = await issueCertificates(keys, authorities, hosts, publicKeys, atMs);
    const { revision, values } = await loadState(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM);
    return {
      kind: 'admitted',
      response: {
        v: 1,
        clusterId: file.clusterId,
        generation,
        founder: file.founder,
        admittedAt: String(await findAdmissionPosition(ledger, member.node)),
        role: admitted.role,
        engine: file.engine,
        authorities,
        alsoTrusted: additionalTrustedCas(renewed),
        certificates: encodeCertificates(certificates),
        engineMembers:
          request.witness && administration ? toNamedMembers(await administration.members(), members) : [],
        members: members.map(toKnownMember),
        ...(revision > 0 && !request.witness && { settings: { revision, values: [...values] } }),
      },
    };
  } catch (error) {
    return refuseWithoutQuorum(error);
  }
}

/** Gives an admitted gateway access to etcd and the cluster key, and records its version. */
async function provisionGateway(
  { quorum, ledger, keys, administration, file }: AdmissionPorts,
  request: JoinRequest,
): Promise<void> {
  // Users of an external etcd are created by its operator.
  if (administration) await grantGatewayAccess(administration, etcdPrefix(file.clusterId), request.node);
  // A key stored in HSMs is delivered later, once the new gateway has published its token and that is trusted.
  const keyStore = await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM);
  if (keyStore.home === 'software')
    await keys.distributeClusterKey({
      node: request.node,
      nodeKey: Buffer.from(request.nodeKey, 'base64url'),
    });
  await recordVersion(quorum, request);
}

/** Returns why `admitMember` would refuse this machine, or null. Changes nothing. */
export async function checkAdmission(ports: AdmissionPorts, request: CheckRequest): Promise<Refusal | null> {
  const atMs = ports.nowMs();
  try {
    const { tokenId: id, secret, node } = request;
    const found = await inspectToken(ports.quorum, { id, secret }, node, atMs);
    if ('refusal' in found) return refuse(found.refusal);
    // A used token stays valid to resume a join. It must not let its holder probe ports for that long.
    if (atMs > found.token.expiresAtMs) return refuse('expired-token');
    const { cluster } = ports.gateways;
    if (node !== null && cluster.status === 'formed' && cluster.removed.includes(node))
      return refuse('removed-member');
    return await findRefusal(ports, request, found.token.role, atMs);
  } catch (error) {
    return refuseWithoutQuorum(error);
  }
}

/** `role` is that of the token. */
async function findRefusal(
  { ledger, administration, gateways, file }: AdmissionPorts,
  request: Candidate,
  role: TokenRequest['role'],
  atMs: number,
): Promise<Refusal | null> {
  const mismatch = checkClockAndVersion(request, atMs);
  if (mismatch) return mismatch;
  const logFormat = await loadState(ledger, logFormatDecider, LOG_FORMAT_STREAM);
  if (request.reads < logFormat) return refuse('older-version', VERSION);
  // A gateway admitted now would get only the old key and never the new one.
  if (gateways.needsKeyRotation || isSwitchingOver(gateways.members)) return refuse('busy');
  const keyStore = await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM);
  if (keyStore.move) return refuse('busy');
  if (keyStore.home === 'token' && !request.witness && !request.hasToken) return refuse('no-security-module');
  const { cluster } = gateways;
  if (request.witness && cluster.status === 'formed' && !renewalForWitness(cluster)) return refuse('busy');
  if (request.engine !== file.engine) return refuse('other-engine', file.engine);
  if (!administration && file.engine !== 'external')
    return refuse('not-a-voter', voterAddresses(gateways.members).join(', '));
  // A witness token admits only a witness, and a witness needs such a token.
  if ((role === 'witness') !== request.witness) return refuse('wrong-token');
  return null;
}

/** Rethrows any other error. */
function refuseWithoutQuorum(error: unknown): Refusal {
  const isQuorumLost =
    error instanceof QuorumError || ['no-quorum', 'unresolved'].includes(errorCode(error) ?? '');
  if (isQuorumLost) return refuse('no-quorum', (error as Error).message);
  throw error;
}

/** The token permits this, since it also grants the keys. It is recorded once per token. */
async function recordPartitionPolicy(
  { ledger, gateways, file }: AdmissionPorts,
  choice: PartitionPolicy,
  meta: CommandMeta,
): Promise<void> {
  const gateway = gateways.findMember(file.node)?.name ?? '';
  const change = { gateway, values: [partitionPolicySetting(choice)], setAsDefault: false, at: meta.atMs };
  for (;;) {
    const { revision } = await loadState(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM);
    const command = { type: 'ChangeSharedSettings', ...change, revision } as const;
    const step = metaForStep(meta, 'cut-off');
    const result = await execute(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM, command, step);
    if (result.kind === 'done') return; // Otherwise another setting was changed concurrently, so retry.
  }
}

/** Records the joiner's version and log format now, because it publishes them itself only when it starts. */
async function recordVersion(
  quorum: AdmissionPorts['quorum'],
  { node, version, reads }: JoinRequest,
): Promise<void> {
  const key = ADMITTED_PREFIX + node;
  const value = jsonBytes({ version, reads });
  await quorum.txn({ compare: [], success: [{ type: 'put', key, value }] });
}

function checkClockAndVersion({ atMs: joinerTimeMs, version }: Candidate, atMs: number): Refusal | null {
  const differenceMs = joinerTimeMs - atMs;
  if (Math.abs(differenceMs) > CLOCK_TOLERANCE_MS) {
    return refuse('clock', `${Math.round(differenceMs / 1000)}`);
  }
  const order = compareVersions(version, RELEASE);
  if (order === 0) return null;
  return refuse(order < 0 ? 'older-version' : 'newer-version', VERSION);
}

/** Compares major and minor only, since gateways of the same minor version can read each other's events. */
function compareVersions(a: string, b: string): number {
  const [majorA = 0, minorA = 0] = a.split('.').map(Number);
  const [majorB = 0, minorB = 0] = b.split('.').map(Number);
  return majorA - majorB || minorA - minorB;
}

function toMemberDetails(request: JoinRequest): MemberDetails {
  const { node, name, publicKey, nodeKey, site, peerAddress, etcdClient, etcdPeer } = request;
  return { node, name, publicKey, nodeKey, site, peerAddress, etcdClient, etcdPeer };
}

function asJoinRefusal(code: string): JoinRefusal {
  const known = JOIN_REFUSALS.find((refusal) => refusal === code);
  if (!known) throw new Error(`a join was refused: ${code}`);
  return known;
}

const voterAddresses = (members: readonly KnownMember[]): string[] =>
  members.filter(({ role }) => role === 'voter').map(({ peerAddress }) => peerAddress);

async function findAdmissionPosition(ledger: Pick<LedgerPort, 'readStream'>, node: string): Promise<bigint> {
  const events = await ledger.readStream(CLUSTER_STREAM);
  const admitted = events.find(
    ({ kind, payload }) =>
      (kind === 'GatewayAdmitted' || kind === 'WitnessAdmitted') &&
      (JSON.parse(Buffer.from(payload).toString('utf8')) as { node: string }).node === node,
  );
  if (!admitted) throw new Error(`${node} is a member, but its admission is not in the log`);
  return admitted.position;
}
