/**
 * Turns a standalone gateway into a cluster of one: creates the CAs and certificates, starts etcd with one voter
 * (unless it is external), and records the first events.
 *
 * The gateway stays standalone until the last step, which writes `cluster.json`. An interrupted attempt can be retried
 * and reuses what already exists.
 */
import { enableAuthentication, grantGatewayAccess } from '#consensus/etcd/gateway-access.ts';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { MemberDetails } from '#domain/cluster/cluster-messages.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { ClusterError, clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import {
  type CaKeys,
  createNodeCas,
  issueCertificates,
} from '#node/cluster/membership/authorities/issue-certificates.ts';
import {
  ensureNodeKeys,
  writeCas,
  writeCertificates,
} from '#node/cluster/membership/authorities/node-certificates.ts';
import { NODE_CERTIFICATES } from '#node/cluster/membership/certificate-names.ts';
import {
  CLUSTER_FILE_DEFAULTS,
  readClusterFile,
  toKnownMember,
  writeClusterFile,
} from '#node/cluster/membership/cluster-file.ts';
import { createEtcdAdministration, etcdPrefix } from '#node/cluster/membership/etcd/etcd-access.ts';
import { checkBeforeInit } from '#node/cluster/membership/etcd/external-etcd.ts';
import {
  type EtcdLocation,
  etcdFolder,
  startLocalEtcd,
  urlToEndpoint,
  waitForEtcd,
} from '#node/cluster/membership/etcd/local-etcd.ts';
import { ownAddresses, toMemberHosts } from '#node/cluster/membership/own-addresses.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type CommandMeta, execute, loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const FIRST_GENERATION = 1;
const FIRST_KEY_VERSION = 1;

export interface FormClusterPorts extends EtcdLocation {
  readonly identity: LedgerIdentity;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: CaKeys & Pick<KeysPort, 'nodeKey'>;
}

/** Rejects with ClusterError. The ledger must be reopened afterwards. */
export async function formCluster(ports: FormClusterPorts, meta: CommandMeta): Promise<void> {
  const { layout, settings, identity, ledger, keys } = ports;
  const { clusterId, node, publicKey } = identity;
  if (readClusterFile(layout))
    throw new ClusterError('already-member', 'This gateway is a member of a cluster.');
  const state = await loadState(ledger, clusterDecider, CLUSTER_STREAM);
  const { atMs } = meta;
  const { external } = settings.cluster;
  const isExternal = external !== undefined;
  if (state.status === 'formed' && state.external !== isExternal) throw etcdKindMismatchError(state.external);
  if (external) await checkBeforeInit(external, clusterId);
  const authorities =
    state.status === 'formed'
      ? state.authorities
      : await createNodeCas(keys, { clusterId, series: FIRST_KEY_VERSION, atMs });
  const addresses = ownAddresses(settings);
  const founder: MemberDetails = {
    node,
    name: settings.node,
    publicKey: toBase64Url(publicKey),
    nodeKey: toBase64Url(await keys.nodeKey({})),
    ...addresses,
  };
  const publicKeys = ensureNodeKeys(layout.cluster, NODE_CERTIFICATES);
  const hosts = toMemberHosts(node, addresses);
  writeCertificates(layout.cluster, await issueCertificates(keys, authorities, hosts, publicKeys, atMs));
  writeCas(layout.cluster, authorities);
  if (!external) await startFirstMember(ports, founder);
  const command = {
    type: 'FormCluster',
    clusterId,
    founder,
    authorities,
    at: atMs,
    external: isExternal,
  } as const;
  if (state.status === 'single') {
    const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
    if (result.kind === 'refused') throw clusterRefusalError(result.refusal);
  }
  writeClusterFile(layout, {
    format: 1,
    clusterId,
    generation: FIRST_GENERATION,
    node,
    engine: isExternal ? 'external' : 'own',
    founder: { node, publicKey: founder.publicKey },
    admittedAt: '0',
    forming: true,
    members: [toKnownMember({ ...founder, role: isExternal ? 'gateway' : 'voter' })],
    ...CLUSTER_FILE_DEFAULTS,
  });
}

/** The log records that an interrupted attempt chose the other kind of etcd. */
function etcdKindMismatchError(isExternal: boolean): ClusterError {
  const previousKind = isExternal
    ? 'an external etcd: set cluster.external again'
    : 'etcd inside: take cluster.external out';
  return new ClusterError(
    'refused',
    `An interrupted attempt began this cluster with ${previousKind}, then init again.`,
  );
}

async function startFirstMember(
  ports: FormClusterPorts,
  { node, etcdClient, etcdPeer }: MemberDetails,
): Promise<void> {
  const { layout, identity } = ports;
  const cluster = { clusterId: identity.clusterId, generation: FIRST_GENERATION, node };
  await startLocalEtcd(ports, cluster, { state: 'new', members: [{ name: node, peerUrl: etcdPeer }] });
  const endpoint = urlToEndpoint(etcdClient);
  const administration = createEtcdAdministration(layout, [endpoint]);
  try {
    await waitForEtcd(administration, endpoint, etcdFolder(layout, FIRST_GENERATION));
    await enableAuthentication(administration, node);
    await grantGatewayAccess(administration, etcdPrefix(identity.clusterId), node);
  } finally {
    administration.close();
  }
}
