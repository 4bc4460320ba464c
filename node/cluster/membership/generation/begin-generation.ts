/**
 * Starts a new generation on this gateway after the majority is permanently lost. It continues from the longest intact,
 * validly signed log of any reachable gateway, with a new etcd and new CAs for it. A generation is the life of one etcd
 * cluster; recovering from a lost majority starts the next.
 *
 *   peers' logs ─▶ new CAs ─▶ set old etcd aside ─▶ read a copy of it ─▶ new etcd ─▶ head ─▶ cluster.json
 *
 * Writing the file is the last step. Until then the old generation remains in force, and the steps are repeated at the
 * next start. A serving member is never started on the old data or with `--force-new-cluster`, which loses acknowledged
 * writes. The old data is only read (scratch-etcd.ts), and verified like any other events.
 */

import { enableAuthentication, grantGatewayAccess } from '#consensus/etcd/gateway-access.ts';
import { decodeVerifiedEvent } from '#consensus/event-codec.ts';
import type { Head } from '#consensus/event-log.ts';
import { initialiseLog } from '#consensus/replicated/initialise-log.ts';
import { verifySignature } from '#consensus/signing.ts';
import { additionalTrustedCas, type NodeCas, type PartialNodeCas } from '#domain/cluster/ca-renewal.ts';
import {
  type CaKeys,
  createNodeCa,
  issueCertificates,
} from '#node/cluster/membership/authorities/issue-certificates.ts';
import {
  ensureNodeKeys,
  writeCas,
  writeCertificates,
} from '#node/cluster/membership/authorities/node-certificates.ts';
import { NODE_CERTIFICATES } from '#node/cluster/membership/certificate-names.ts';
import {
  type ClusterFile,
  type KnownMember,
  toKnownMember,
  writeClusterFile,
} from '#node/cluster/membership/cluster-file.ts';
import { archiveEtcdData, latestArchivedEtcdFolder } from '#node/cluster/membership/etcd/archive-data.ts';
import {
  createEtcdAdministration,
  createQuorumClient,
  etcdPrefix,
} from '#node/cluster/membership/etcd/etcd-access.ts';
import { checkEtcdBinary } from '#node/cluster/membership/etcd/etcd-binary.ts';
import { stopEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';
import {
  createExternalQuorum,
  requireExternalSettings,
} from '#node/cluster/membership/etcd/external-etcd.ts';
import {
  type EtcdLocation,
  etcdFolder,
  startLocalEtcd,
  urlToEndpoint,
  waitForEtcd,
  whileEtcdWorks,
} from '#node/cluster/membership/etcd/local-etcd.ts';
import type { ScratchPorts } from '#node/cluster/membership/etcd/scratch-etcd.ts';
import { toMemberHosts } from '#node/cluster/membership/own-addresses.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { restoreSpoolClaims } from './known-spools.ts';
import { fetchLogRecords } from './log-segments.ts';
import { queryGeneration } from './newer-generation.ts';
import { importFromGateways, importFromOldEtcd, type RecoveryImportPorts } from './recovery-import.ts';

const STOP_TIMEOUT_MS = 2000; // Short, because it has no quorum, nobody to hand over to, and has synced everything it accepted.

export interface GenerationPorts extends EtcdLocation, RecoveryImportPorts {
  readonly keys: CaKeys & Pick<KeysPort, 'nodeKey'>;
  readonly file: ClusterFile;
  notify(step: string): void;
  /** Called before the first irreversible step. Throws if the operator has cancelled. */
  markIrreversible(): void;
}

/**
 * Returns the cluster file for the new generation, whose event is still to be recorded, or for a gateway that turns out
 * to have been removed. Rejects if a step fails.
 */
export async function beginGeneration(ports: GenerationPorts): Promise<ClusterFile> {
  const { layout, file, ring, notify } = ports;
  const { recovering } = file;
  const { cluster } = ring.gateways;
  if (!recovering || cluster.status !== 'formed') throw new Error('no new generation was requested');
  const { generation, dead } = recovering;
  const isExternal = file.engine === 'external';
  // With an etcd that cannot read the old data, the recovery would proceed without the events in it.
  if (!isExternal)
    await checkEtcdBinary(ports.settings.cluster.etcd.binary, etcdFolder(layout, file.generation));
  notify('a new generation: fetching newer events from the reachable gateways');
  // Peers come first, because they hold only committed events. The local etcd's uncommitted entries count only if they
  // continue from there.
  const peers = await findReachablePeers(ports, listSurvivors(ports, dead));
  const includeUncommitted = await importFromGateways(ports, peers);
  ports.markIrreversible();
  const newCas = isExternal ? cluster.authorities : await createEtcdCas(ports, cluster.authorities);
  const oldEtcdPorts = { ...ports, authorities: newCas, includeUncommitted };
  const unread = isExternal ? undefined : await retireOldEtcd(oldEtcdPorts, generation);
  // Recompute, because the imported events may have changed the membership.
  const survivors = listSurvivors(ports, dead);
  const self = survivors.find(({ node }) => node === file.node);
  if (!self) return markRemoved(ports);
  const head = await findLongestHead(ports, await findReachablePeers(ports, survivors));
  const { authorities, extraCas } = withCurrentGatewayCa(ring, newCas);
  const etcd = { self, survivors, authorities, extraCas, generation, head };
  if (isExternal) await startOnExternalEtcd(ports, generation, head);
  else await startOnManagedEtcd(ports, etcd);
  const members = survivors.map((member): KnownMember => {
    return { ...member, role: member.node === file.node && !isExternal ? 'voter' : 'gateway' };
  });
  const pending = { from: String(head.position), atMs: Date.now(), authorities };
  const next: ClusterFile = { ...file, generation, forming: false, members, pending, unread };
  writeClusterFile(layout, next);
  ports.log.warn({ generation, from: pending.from, dead }, 'a new generation has begun on this gateway');
  return next;
}

/** The others removed this gateway without its knowledge, so the cluster must not continue from here. */
function markRemoved({ layout, log, file }: GenerationPorts): ClusterFile {
  const removalReason = 'this gateway was removed from the cluster before the others were lost';
  log.warn('no new generation begins here: the others had removed this gateway');
  const next: ClusterFile = { ...file, recovering: null, removed: removalReason };
  writeClusterFile(layout, next);
  return next;
}

interface NewEtcd {
  readonly self: KnownMember;
  readonly survivors: readonly KnownMember[];
  readonly authorities: NodeCas;
  readonly extraCas: PartialNodeCas;
  readonly generation: number;
  readonly head: Head;
}

async function startOnManagedEtcd(ports: GenerationPorts, etcd: NewEtcd): Promise<void> {
  const { layout, file } = ports;
  const { self, authorities, extraCas } = etcd;
  const publicKeys = ensureNodeKeys(layout.cluster, NODE_CERTIFICATES);
  const hosts = toMemberHosts(file.node, self);
  const certificates = await issueCertificates(ports.keys, authorities, hosts, publicKeys, Date.now());
  writeCertificates(layout.cluster, certificates);
  writeCas(layout.cluster, authorities, extraCas);
  ports.notify('a new generation: starting a new etcd');
  await startFirstMember(ports, etcd);
}

/** Sets the old etcd aside and imports its events beyond the local head. Returns what could not be read, if anything. */
async function retireOldEtcd(
  ports: GenerationPorts & Pick<ScratchPorts, 'authorities' | 'includeUncommitted'>,
  generation: number,
): Promise<ClusterFile['unread']> {
  const { layout, file, notify } = ports;
  // Include the new generation: an interrupted attempt may have started an etcd with CAs that nobody knows.
  for (const staleGeneration of [file.generation, generation]) {
    await stopEtcd(etcdFolder(layout, staleGeneration), STOP_TIMEOUT_MS);
    archiveEtcdData(layout, staleGeneration);
  }
  const wasVoter = file.members.some(({ node, role }) => node === file.node && role === 'voter');
  const folder = wasVoter ? latestArchivedEtcdFolder(layout, file.generation) : null;
  if (folder === null) return undefined;
  notify('a new generation: reading the old etcd data of this gateway');
  const reason = await importFromOldEtcd(ports, folder);
  return reason === '' ? undefined : { folder, reason };
}

/** Uses new keys and leaves those of the previous generation untouched. */
async function startOnExternalEtcd(
  { settings, layout, file }: GenerationPorts,
  generation: number,
  head: Head,
): Promise<void> {
  const quorum = createExternalQuorum(requireExternalSettings(settings), generation);
  try {
    await initialiseLog(quorum, { clusterId: file.clusterId, generation }, head);
    await restoreSpoolClaims(layout, quorum);
  } finally {
    quorum.close();
  }
}

/** The gateway CA is kept. The etcd CAs are new, so that no old member can connect. */
async function createEtcdCas({ keys, file }: GenerationPorts, previous: NodeCas): Promise<NodeCas> {
  const { clusterId } = file;
  const series = Math.max(previous.peer.series, previous.client.series) + 1;
  const context = { clusterId, series, atMs: Date.now() };
  return {
    gateway: previous.gateway,
    peer: await createNodeCa(keys, 'peer', context),
    client: await createNodeCa(keys, 'client', context),
  };
}

/** The imported events may have advanced a renewal of the gateway CA, which continues. */
function withCurrentGatewayCa(
  { gateways: { cluster } }: GenerationPorts['ring'],
  newCas: NodeCas,
): Pick<NewEtcd, 'authorities' | 'extraCas'> {
  if (cluster.status !== 'formed') return { authorities: newCas, extraCas: {} };
  const { gateway } = additionalTrustedCas(cluster);
  const authorities = { ...newCas, gateway: cluster.authorities.gateway };
  return { authorities, extraCas: gateway ? { gateway } : {} };
}

async function startFirstMember(
  ports: GenerationPorts,
  { self, survivors, generation, head }: NewEtcd,
): Promise<void> {
  const { node, etcdClient, etcdPeer } = self;
  const { layout, file } = ports;
  const { clusterId } = file;
  const members = [{ name: node, peerUrl: etcdPeer }];
  await startLocalEtcd(ports, { clusterId, generation, node }, { state: 'new', members });
  const endpoint = urlToEndpoint(etcdClient);
  const administration = createEtcdAdministration(layout, [endpoint]);
  const root = createQuorumClient(layout, file, [endpoint], 'etcd-root');
  try {
    const folder = etcdFolder(layout, generation);
    await waitForEtcd(administration, endpoint, folder);
    await whileEtcdWorks(folder, async () => {
      await enableAuthentication(administration, node);
      for (const survivor of survivors) {
        await grantGatewayAccess(administration, etcdPrefix(clusterId), survivor.node);
      }
      await initialiseLog(root, { clusterId, generation }, head);
      await restoreSpoolClaims(layout, root);
    });
  } finally {
    administration.close();
    root.close();
  }
}

/** The surviving gateways, including this one. Taken from the log, because the file may be behind it. */
function listSurvivors({ file, ring }: GenerationPorts, dead: readonly string[]): KnownMember[] {
  const { members } = ring.gateways;
  const known = members.length > 0 ? members.map(toKnownMember) : file.members;
  return known.filter(({ node, role }) => !dead.includes(node) && role !== 'witness');
}

/** The other survivors that currently respond. */
async function findReachablePeers(
  { client, file }: GenerationPorts,
  survivors: readonly KnownMember[],
): Promise<string[]> {
  const others = survivors.filter(({ node, peerAddress }) => node !== file.node && peerAddress !== '');
  // In parallel and with a short timeout, so that a machine that is off causes no delay.
  const responses = await Promise.all(others.map(({ node }) => queryGeneration(client, node)));
  return responses.flatMap((response) => response?.node ?? []);
}

/**
 * The furthest verified head of the local and the reachable logs. A peer's is further only if this log could not import
 * its events, for example because it is damaged. It is then repaired from that peer.
 */
async function findLongestHead(ports: GenerationPorts, others: readonly string[]): Promise<Head> {
  const localHead = await ports.local.head();
  let longest = localHead;
  for (const node of others) {
    try {
      const peerHead = await fetchVerifiedHead(ports, localHead, node);
      if (peerHead.position > longest.position) longest = peerHead;
    } catch (error) {
      const fields = { node, error: (error as Error).message };
      ports.log.warn(fields, 'cannot fetch the log of a gateway for the new generation');
    }
  }
  return longest;
}

async function fetchVerifiedHead({ client, ring }: GenerationPorts, head: Head, node: string): Promise<Head> {
  const extendedRing = ring.copy();
  let last: Head = head;
  for await (const record of fetchLogRecords(client, node, head.position + 1n)) {
    const event = decodeVerifiedEvent(record, last.position + 1n, last.hash);
    if (!(await verifySignature(event, extendedRing.lookUpKey))) break;
    extendedRing.apply([event]);
    last = { position: event.position, hash: event.hash, generation: event.generation };
  }
  return last;
}
