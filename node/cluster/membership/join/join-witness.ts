/**
 * Makes this machine a witness: `sealgate witness join HOST:PORT TOKEN`. A witness provides the third vote from any
 * small machine. It runs only an etcd member, processes no mail and never gets the cluster key.
 *
 *   name and keys ─▶ request with the token ─▶ certificates ─▶ wait until the voters add it ─▶ etcd ─▶ cluster.json
 *
 * Running it again, with the same or a new token, resumes with the existing name and keys; this is also how its
 * certificates are renewed. A removed witness starts over with a new name and a new token.
 */
import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { QuorumError } from '#consensus/key-value-quorum.ts';
import { rawEd25519 } from '#consensus/signing.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import {
  ensureNodeKeys,
  writeCas,
  writeCertificates,
} from '#node/cluster/membership/authorities/node-certificates.ts';
import {
  CLUSTER_FILE_DEFAULTS,
  type ClusterFile,
  readClusterFile,
  writeClusterFile,
} from '#node/cluster/membership/cluster-file.ts';
import { archiveEtcdData } from '#node/cluster/membership/etcd/archive-data.ts';
import { checkEtcdBinary } from '#node/cluster/membership/etcd/etcd-binary.ts';
import { findEtcdPid, stopEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';
import {
  etcdFolder,
  isEtcdTrustCurrent,
  startLocalEtcd,
  whileEtcdWorks,
} from '#node/cluster/membership/etcd/local-etcd.ts';
import { getWitnessState } from '#node/cluster/membership/etcd/witness-state.ts';
import {
  decodeCertificates,
  encodeCertificates,
  type JoinRequest,
  type JoinResponse,
} from '#node/cluster/membership/join-protocol.ts';
import { ownAddresses } from '#node/cluster/membership/own-addresses.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { RELEASE } from '#node/platform/runtime/version.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import { newNodeId } from '#node/storage/ledger/log/identity.ts';
import type { JoinOptions } from './join-cluster.ts';
import { type JoinToken, parseJoinToken } from './join-token.ts';
import { requestJoin, whileMemberIsBusy } from './request-join.ts';

export const WITNESS_CERTIFICATES = ['etcd-server', 'etcd-peer'] as const;
const STOP_TIMEOUT_MS = 10_000;

export interface JoinedWitness {
  readonly node: string;
  readonly clusterId: string;
  readonly pid: number;
}

/** Resolves when the etcd member has reached the others. It gets its vote once it has caught up. Rejects with ClusterError. */
export async function joinWitness(options: JoinOptions): Promise<JoinedWitness> {
  const { settings, layout } = options;
  const token = parseJoinToken(options.token);
  if (!token) throw new ClusterError('refused', 'This is not a token: sealgate cluster token --role witness');
  if (existsSync(layout.ledger) && readdirSync(layout.ledger).length > 0) {
    throw new ClusterError(
      'refused',
      'This data folder belongs to a gateway. A witness needs its own data folder.',
    );
  }
  await checkEtcdBinary(settings.cluster.etcd.binary);
  const node = loadOrCreateNodeId(layout, settings.node);
  const response = await whileMemberIsBusy(() => requestListing(options, token, node), options.onWait);
  writeCertificates(layout.cluster, decodeCertificates(response.certificates));
  writeCas(layout.cluster, response.authorities, response.alsoTrusted);
  const file = toClusterFile(response, node);
  const { pid } = await startWitness(options, response, file);
  writeClusterFile(layout, file);
  await whileEtcdWorks(etcdFolder(layout, file.generation), async () => {
    if ((await getWitnessState(layout, file)) !== 'votes')
      throw new QuorumError(
        'unavailable',
        'it cannot reach the voters; check the etcd ports in both directions',
      );
  }).catch((error: Error) => {
    throw new ClusterError(
      'engine-failed',
      `The cluster has admitted this witness, but it does not vote: ${error.message}\nCorrect the problem, then repeat the command with the same token.`,
    );
  });
  return { node, clusterId: response.clusterId, pid };
}

/** The node id from the first attempt is reused, because the cluster may already know it. */
function loadOrCreateNodeId(layout: Layout, name: string): string {
  const path = join(layout.cluster, 'node');
  const existing = readTextIfExists(path);
  if (existing !== null) return existing;
  const node = newNodeId(name);
  writeDurable(path, node);
  return node;
}

async function requestAsWitness(options: JoinOptions, token: JoinToken, node: string): Promise<JoinResponse> {
  const { layout, address } = options;
  try {
    return await requestJoin(address, token, buildJoinRequest(options, token, node), options.onWait);
  } catch (error) {
    if (!(error instanceof ClusterError) || error.code !== 'removed') throw error;
    const generation = readClusterFile(layout)?.generation;
    if (generation !== undefined) await stopEtcd(etcdFolder(layout, generation), STOP_TIMEOUT_MS);
    renameSync(layout.cluster, `${layout.cluster}-removed-${Date.now()}`);
    if (existsSync(layout.etcd)) renameSync(layout.etcd, `${layout.etcd}-removed-${Date.now()}`);
    throw new ClusterError(
      'refused',
      'This witness was removed, and its data was moved aside. Create a new token and repeat the command.',
    );
  }
}

function buildJoinRequest(
  { settings, layout, nowMs }: JoinOptions,
  token: JoinToken,
  node: string,
): JoinRequest {
  const keyPath = join(layout.cluster, 'witness.key');
  let pem = readTextIfExists(keyPath);
  if (pem === null) {
    pem = generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' }) as string;
    writeDurable(keyPath, pem);
  }
  return {
    v: 1,
    tokenId: token.id,
    secret: token.secret,
    witness: true,
    node,
    name: settings.node,
    version: RELEASE,
    atMs: nowMs(),
    publicKey: rawEd25519(createPrivateKey(pem)).toString('base64url'),
    nodeKey: '',
    publicKeys: encodeCertificates(ensureNodeKeys(layout.cluster, WITNESS_CERTIFICATES)),
    ...ownAddresses(settings),
    peerAddress: '',
    engine: 'own',
    reads: maxReadableFormat(), // A witness reads no log, but is upgraded along with the gateways.
  };
}

/** Rejects with `not-now` until the response lists this machine as an etcd member. The gateways become voters first. */
async function requestListing(options: JoinOptions, token: JoinToken, node: string): Promise<JoinResponse> {
  const response = await requestAsWitness(options, token, node);
  const { engineMembers } = response;
  const { etcdPeer } = ownAddresses(options.settings);
  if (engineMembers.some(({ peerUrl }) => peerUrl === etcdPeer)) return response;
  const voters = engineMembers.filter(({ learner }) => !learner).map(({ name }) => name);
  throw new ClusterError(
    'not-now',
    `etcd has not added the witness yet; its voters are ${voters.join(', ')}.`,
  );
}

async function startWitness(
  { settings, layout }: JoinOptions,
  { engineMembers }: JoinResponse,
  file: ClusterFile,
): Promise<{ pid: number }> {
  const folder = etcdFolder(layout, file.generation);
  const { etcdPeer } = ownAddresses(settings);
  const isLearner = engineMembers.some(({ peerUrl, learner }) => peerUrl === etcdPeer && learner);
  // A stopped learner's data is either from a member that has since been removed, or expendable because it has no vote.
  if (isLearner && findEtcdPid(folder) === null) archiveEtcdData(layout, file.generation);
  // etcd reads its trusted CAs only at startup.
  else if (findEtcdPid(folder) !== null && !isEtcdTrustCurrent(layout, file.generation)) {
    await checkEtcdBinary(settings.cluster.etcd.binary, folder); // Do not stop what could not start again.
    await stopEtcd(folder, STOP_TIMEOUT_MS);
  }
  const members = engineMembers.map(({ name, peerUrl }) => ({ name, peerUrl }));
  return startLocalEtcd({ settings, layout }, file, { state: 'existing', members });
}

function toClusterFile(
  { clusterId, generation, founder, admittedAt, members }: JoinResponse,
  node: string,
): ClusterFile {
  const membership = { format: 1, clusterId, generation, node, founder, admittedAt } as const;
  return { ...CLUSTER_FILE_DEFAULTS, ...membership, engine: 'own', forming: false, members };
}
