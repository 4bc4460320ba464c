/**
 * Turns a standalone gateway into a cluster of one: creates the CAs and certificates, starts etcd with one voter
 * (unless it is external), and records the first events.
 *
 * One append records the cluster and its settings. Everything before it is undone if it does not happen, and everything
 * after it is completed (formation.ts).
 */
import { enableAuthentication, grantGatewayAccess } from '#consensus/etcd/gateway-access.ts';
import type { NewEvent } from '#consensus/event-log.ts';
import {
  SHARED_SETTINGS_STREAM,
  type SharedValue,
  sharedSettingsDecider,
} from '#domain/admin/setup/shared-settings.ts';
import type { NodeCas } from '#domain/cluster/ca-renewal.ts';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { MemberDetails } from '#domain/cluster/cluster-messages.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { ClusterError, clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import type { FoundingSettings } from '#node/cluster/administration/port.ts';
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
  type ClusterFile,
  readClusterFile,
  toKnownMember,
} from '#node/cluster/membership/cluster-file.ts';
import { createEtcdAdministration, etcdPrefix } from '#node/cluster/membership/etcd/etcd-access.ts';
import { checkBeforeInit } from '#node/cluster/membership/etcd/external-etcd.ts';
import {
  type EtcdLocation,
  etcdFolder,
  startLocalEtcd,
  urlToEndpoint,
  waitForEtcd,
  whileEtcdWorks,
} from '#node/cluster/membership/etcd/local-etcd.ts';
import { beginFormation, endFormation } from '#node/cluster/membership/generation/formation.ts';
import { ownAddresses, toMemberHosts } from '#node/cluster/membership/own-addresses.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import {
  appendWithRetry,
  type CommandMeta,
  loadState,
  metaForStep,
  toNewEvent,
} from '#node/storage/ledger/execute.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const FIRST_GENERATION = 1;
const FIRST_KEY_VERSION = 1;

export interface FormClusterPorts extends EtcdLocation {
  readonly identity: LedgerIdentity;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: CaKeys & Pick<KeysPort, 'nodeKey'>;
}

/** Rejects with ClusterError. The ledger must be reopened if the gateway has a cluster file afterwards. */
export async function formCluster(
  ports: FormClusterPorts,
  founding: FoundingSettings,
  meta: CommandMeta,
): Promise<void> {
  const { layout, ledger } = ports;
  if (readClusterFile(layout))
    throw new ClusterError('already-member', 'This gateway is a member of a cluster.');
  try {
    await prepareAndCommit(ports, founding, meta);
  } finally {
    await endFormation(layout, ledger);
  }
}

async function prepareAndCommit(
  ports: FormClusterPorts,
  founding: FoundingSettings,
  meta: CommandMeta,
): Promise<void> {
  const { layout, settings, identity, ledger, keys } = ports;
  const { clusterId, node, publicKey } = identity;
  const stored = await ledger.readStream(CLUSTER_STREAM);
  // It is already formed if an earlier release was interrupted before it wrote the cluster file.
  const state = foldStream(clusterDecider, stored);
  if (state.status === 'formed' && (state.members.length > 1 || state.generation > FIRST_GENERATION))
    throw clusterRefusalError('already-formed');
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
  await installCertificates(ports, authorities, addresses, atMs);
  const command = {
    type: 'FormCluster',
    clusterId,
    founder,
    authorities,
    at: atMs,
    external: isExternal,
  } as const;
  const decision = clusterDecider.decide(command, state);
  const clusterEvents = decision.kind === 'refused' ? [] : decision.events;
  const batch = [
    ...clusterEvents.map((event, index) => toNewEvent(clusterDecider, CLUSTER_STREAM, event, meta, index)),
    ...(await draftSettingsEvents(ports, founding, metaForStep(meta, 'settings'))),
  ];
  if (batch[0] === undefined) throw clusterRefusalError('already-formed');
  const file = createFounderFile(clusterId, founder, isExternal);
  beginFormation(layout, { eventId: batch[0].id, file });
  if (!external) await startFirstMember(ports, founder);
  await appendWithRetry(ledger, batch, { stream: CLUSTER_STREAM, version: stored.length });
}

async function installCertificates(
  { layout, identity: { node }, keys }: FormClusterPorts,
  authorities: NodeCas,
  addresses: ReturnType<typeof ownAddresses>,
  atMs: number,
): Promise<void> {
  const publicKeys = ensureNodeKeys(layout.cluster, NODE_CERTIFICATES);
  const hosts = toMemberHosts(node, addresses);
  writeCertificates(layout.cluster, await issueCertificates(keys, authorities, hosts, publicKeys, atMs));
  writeCas(layout.cluster, authorities);
}

function createFounderFile(clusterId: string, founder: MemberDetails, isExternal: boolean): ClusterFile {
  const { node } = founder;
  return {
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
  };
}

/** The defaults are recorded last, so that the rollback after a failed restart cannot undo the values moved out of `sealgate.yaml`. */
async function draftSettingsEvents(
  { settings, ledger }: FormClusterPorts,
  { moved, defaults }: FoundingSettings,
  meta: CommandMeta,
): Promise<NewEvent[]> {
  let state = await loadState(ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM);
  const drafts: NewEvent[] = [];
  const change = (values: readonly SharedValue[], { setAsDefault }: { setAsDefault: boolean }): void => {
    const { revision } = state;
    const fields = { gateway: settings.node, revision, values, setAsDefault, at: meta.atMs };
    const decision = sharedSettingsDecider.decide({ type: 'ChangeSharedSettings', ...fields }, state);
    if (decision.kind === 'refused') throw clusterRefusalError(decision.refusal);
    for (const event of decision.events) {
      drafts.push(toNewEvent(sharedSettingsDecider, SHARED_SETTINGS_STREAM, event, meta, drafts.length));
      state = sharedSettingsDecider.evolve(state, event);
    }
  };
  if (moved !== null) change(moved, { setAsDefault: true });
  const isUnset = ({ scope, name }: SharedValue): boolean =>
    !state.values.some((value) => value.scope === scope && value.name === name);
  change(defaults.filter(isUnset), { setAsDefault: false });
  return drafts;
}

/** The log records that an interrupted attempt chose the other kind of etcd. */
function etcdKindMismatchError(isExternal: boolean): ClusterError {
  const previousKind = isExternal
    ? 'an external etcd. Set cluster.external again'
    : 'the built-in etcd. Remove cluster.external';
  return new ClusterError(
    'refused',
    `An interrupted attempt initialised this cluster with ${previousKind}, then repeat sealgate cluster init.`,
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
    const folder = etcdFolder(layout, FIRST_GENERATION);
    await waitForEtcd(administration, endpoint, folder);
    await whileEtcdWorks(folder, async () => {
      await enableAuthentication(administration, node);
      await grantGatewayAccess(administration, etcdPrefix(identity.clusterId), node);
    });
  } finally {
    administration.close();
  }
}
