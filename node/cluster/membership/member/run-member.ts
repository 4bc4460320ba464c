/**
 * Runs a cluster member: the replicated log, the key ring that follows it, the lease and the reconciler.
 *
 * It opens without a quorum. A newly joined gateway opens only when its log has reached its own admission, because
 * earlier state is history that no process here may act on.
 *
 * A generation is the life of one etcd cluster; recovering from a lost majority starts the next. The ledger is the
 * interface through which commands read and append to the event log.
 */

import { initialiseLog } from '#consensus/replicated/initialise-log.ts';
import { ReplicatedEventLog } from '#consensus/replicated/replicated-event-log.ts';
import type { ClusterMemberState } from '#domain/cluster/cluster.ts';
import { isSwitchingOver } from '#domain/cluster/switchover.ts';
import { LOG_FORMAT_STREAM } from '#domain/kernel/log-format.ts';
import type { OpenedLedger } from '#node/cluster/administration/port.ts';
import { type ClusterFile, toKnownMember, writeClusterFile } from '#node/cluster/membership/cluster-file.ts';
import {
  createMemberQuorum,
  createQuorumClient,
  etcdEndpoints,
  loadEtcdCredentials,
} from '#node/cluster/membership/etcd/etcd-access.ts';
import { checkEtcdBinary } from '#node/cluster/membership/etcd/etcd-binary.ts';
import {
  etcdFolder,
  etcdHasData,
  startLocalEtcd,
  whileEtcdWorks,
} from '#node/cluster/membership/etcd/local-etcd.ts';
import { saveSpoolClaims } from '#node/cluster/membership/generation/known-spools.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { requestDrain } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import {
  createGatedAppend,
  currentLogFormat,
  maxReadableFormat,
} from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import { ClusterKeyRing } from '#node/storage/ledger/log/key-ring.ts';
import { logAsLedger } from '#node/storage/ledger/log/log-as-ledger.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';
import { ExternalEtcdJobs } from './external-etcd-jobs.ts';
import { requestHistoryHandover } from './history-handover.ts';
import { createMemberAdministration } from './member-administration.ts';
import { MemberCluster } from './member-cluster.ts';
import { assertAdmittedKey, createPeerLog, openLocalLog, waitForPosition } from './member-log.ts';
import {
  checkForNewerGeneration,
  checkOlderLogs,
  type RunningMember,
  recordGeneration,
} from './member-upkeep.ts';
import { MembershipJobs } from './membership-jobs.ts';
import { toObservedCluster } from './observed-cluster.ts';
import { Reconciler } from './reconciler.ts';

const POLL_MS = 5000; // Bounds how long a machine that was cut off takes to find the others, and a moved one to be found.

export interface RunMemberOptions {
  readonly context: ProcessContext;
  readonly identity: LedgerIdentity;
  readonly file: ClusterFile;
  /** Current up to the local head. */
  readonly ring: ClusterKeyRing;
  readonly client: PeerClient;
  reopen(): void;
}

export async function runMember(options: RunMemberOptions): Promise<OpenedLedger> {
  const { context, identity, ring, client, reopen } = options;
  const { settings, layout, log: logger } = context;
  let file = options.file;
  const save = (next: ClusterFile): void => {
    file = next;
    writeClusterFile(layout, file);
  };
  await startIfVoter(context, file);
  if (file.forming) save(await initialiseQuorum(context, identity, file));
  assertAdmittedKey(identity, ring);
  const params = replicationParams(file, ring);
  const quorum = createMemberQuorum(context, file, params.endpoints);
  const stop = new AbortController();
  let onMembersChanged: () => void = () => {};
  let onFormatChanged: () => void = () => {};
  const log = await ReplicatedEventLog.open({
    folder: layout.ledger,
    clusterId: file.clusterId,
    signer: identity.signer,
    keys: ring.lookUpKey,
    quorum,
    peers: createPeerLog(client, () => file),
    mode: params.mode,
    generation: file.generation,
    onStored: (events) => {
      if (ring.apply(events)) onMembersChanged();
      // A newer version may have raised the log format while this gateway was offline. Reopening then reports that and
      // fails.
      if (events.some(({ stream }) => stream === LOG_FORMAT_STREAM)) onFormatChanged();
    },
    changesKeys: ClusterKeyRing.changesKeys,
    timing: { checkpointEvents: settings.cluster.log.checkpointEvents },
    ...(params.standby === null ? {} : { waitForStandby: { standby: params.standby } }),
    ackImmediately: params.ackImmediately,
  });
  onFormatChanged = () => void reopenIfNewer();
  onFormatChanged(); // Events also arrive while the log is opening.
  await waitForPosition(log, BigInt(file.admittedAt), logger, stop.signal);
  assertAdmittedKey(identity, ring);
  const cluster = await MemberCluster.start({
    quorum,
    gateways: ring.gateways,
    clusterId: file.clusterId,
    node: file.node,
    leaseTtlMs: settings.cluster.leaseTtlMs,
    status: () => log.status(),
  });
  const append = createGatedAppend(log, () => cluster.view());
  const ledger = logAsLedger(log, append);
  cluster.follow((view) => saveSpoolClaims(layout, view));
  onMembersChanged = () => {
    save(withMembers(file, ring));
    cluster.notifyListeners();
    if (file.removed !== '' || replicationParams(file, ring).key !== params.key) reopen();
  };
  const keys = createKeysClient(layout);
  const member = { ...options, log, ledger, cluster, signal: stop.signal, file: () => file, save };
  const { reconciler, externalEtcdJobs, administration, membership } = createJobs(member, quorum, keys);
  const startup = completeStartup().catch((error: Error) => {
    logger.error({ error: error.message }, 'could not record the pending events of the new generation');
    if (!stop.signal.aborted) reopen();
  });
  const pollTimer = setInterval(() => void checkForNewerGeneration(member), POLL_MS);
  return {
    log,
    append,
    cluster,
    administration,
    signers: () => ring.publicKeys(),
    async close() {
      onMembersChanged = () => {};
      stop.abort();
      clearInterval(pollTimer);
      // `keys` needs the ledger to answer, so waiting for a pending call would block both until it timed out.
      keys.close();
      await externalEtcdJobs?.close();
      // Without a majority, pending calls get no response and would delay the shutdown.
      if (!log.status().writable) quorum.close();
      await Promise.all([reconciler.close(), membership.close()]);
      await cluster.close();
      await log.close();
      await startup;
      quorum.close();
      client.close();
    },
  };

  /** Records a pending generation first, and only then starts reconciling etcd with the log. */
  async function completeStartup(): Promise<void> {
    if (file.pending) await recordGeneration(member);
    onMembersChanged();
    reconciler.start();
    membership.start();
    await checkOlderLogs(member);
  }

  async function reopenIfNewer(): Promise<void> {
    if ((await currentLogFormat(log)) > maxReadableFormat()) reopen();
  }
}

/** Creates the member's background jobs, and the administration that they share with the admin API. */
function createJobs(
  { context, ring, client, log, ledger, cluster, file, save, reopen }: RunningMember,
  quorum: ReturnType<typeof createMemberQuorum>,
  keys: ReturnType<typeof createKeysClient>,
) {
  const { settings, layout, log: logger } = context;
  const ports = {
    settings,
    layout,
    log: logger,
    keys,
    ledger,
    quorum,
    gateways: ring.gateways,
    keyRing: ring.lookUpKey,
    file,
    isLeader: (job: string) => cluster.isLeader(job),
    lastRedaction: () => log.lastRedaction(),
    revokeLease: (gateway: string) => cluster.revokeLease(gateway),
  };
  const reconciler = new Reconciler({
    ...ports,
    reloadCredentials() {
      if (file().engine === 'own') quorum.updateCredentials(loadEtcdCredentials(layout, 'etcd-client'));
      client.reconnect();
    },
  });
  const externalEtcdJobs =
    file().engine === 'external'
      ? new ExternalEtcdJobs({ ...ports, clusterId: file().clusterId, keys: ring.lookUpKey })
      : null;
  const administration = createMemberAdministration({
    ...ports,
    log,
    reconciler,
    cluster,
    client,
    save,
    reopen,
  });
  const membership = new MembershipJobs({
    ...ports,
    node: file().node,
    administration: () => reconciler.administration(),
    etcdFault: () =>
      checkEtcdBinary(settings.cluster.etcd.binary).then(
        () => reconciler.etcdFault,
        (error: Error) => error.message,
      ),
    getDrainState: () => requestDrain(client, file().node),
    getHistoryHandover: (sinceMs) => requestHistoryHandover(client, file().node, sinceMs),
    observeCluster: async () =>
      toObservedCluster(await cluster.view(), log.status(), await administration.details()),
  });
  return { reconciler, externalEtcdJobs, administration, membership };
}

/** The parameters that the replicated log is opened with. A change of `key` requires reopening it. */
function replicationParams(file: ClusterFile, { gateways }: ClusterKeyRing) {
  const members = logHasCurrentMembers(gateways, file) ? gateways.members : file.members;
  const role = members.find(({ node }) => node === file.node)?.role ?? 'gateway';
  const mode: 'voter' | 'client' = role === 'voter' ? 'voter' : 'client';
  const endpoints = etcdEndpoints({ node: file.node, members: members.map(toKnownMember) });
  // During a switchover, each waits for the other, since either may be the one that is left.
  const isSwitching = isSwitchingOver(members);
  const standbyMember = isSwitching
    ? members.find(({ node }) => node !== file.node)
    : members.find((member) => member.role === 'standby');
  const standby = standbyMember?.node ?? null;
  const awaitedStandby = mode === 'voter' ? standby : null;
  const key = [role, awaitedStandby, ...endpoints].join(' ');
  return { mode, endpoints, standby: awaitedStandby, ackImmediately: role === 'standby' || isSwitching, key };
}

/** Whether the log's member list is current. During admission, and while a generation starts or is adopted, only the file's is. */
function logHasCurrentMembers(
  { members, cluster }: GatewaysProjection,
  { pending, generation }: ClusterFile,
): boolean {
  const isCurrentGeneration = cluster.status === 'formed' && cluster.generation >= generation;
  return members.length > 0 && !pending && isCurrentGeneration;
}

function withMembers(file: ClusterFile, { gateways }: ClusterKeyRing): ClusterFile {
  const members: readonly ClusterMemberState[] = gateways.members;
  if (!logHasCurrentMembers(gateways, file)) return file;
  const wasRemoved = gateways.cluster.status === 'formed' && gateways.cluster.removed.includes(file.node);
  const removed = wasRemoved ? 'this gateway was removed from the cluster' : '';
  return { ...file, members: members.map(toKnownMember), removed };
}

/** Starts a voter's etcd before the log is opened, because it may be the whole quorum. */
async function startIfVoter({ settings, layout, log }: ProcessContext, file: ClusterFile): Promise<void> {
  const self = file.members.find(({ node }) => node === file.node);
  if (self?.role !== 'voter' || !etcdHasData(layout, file.generation)) return;
  try {
    const members = [{ name: self.node, peerUrl: self.etcdPeer }];
    await startLocalEtcd({ settings, layout }, file, { state: 'existing', members });
  } catch (error) {
    log.error({ error: (error as Error).message }, 'the local etcd member does not start');
  }
}

/** Initialises the quorum of a new cluster with the head of this gateway's log. */
async function initialiseQuorum(
  context: ProcessContext,
  identity: LedgerIdentity,
  file: ClusterFile,
): Promise<ClusterFile> {
  const { layout, log: logger } = context;
  const { clusterId, generation } = file;
  const log = await openLocalLog(layout.ledger, identity);
  const head = await log.head();
  await log.close();
  const root =
    file.engine === 'external'
      ? createMemberQuorum(context, file, [])
      : createQuorumClient(layout, file, etcdEndpoints(file), 'etcd-root');
  try {
    const initialise = (): Promise<void> => initialiseLog(root, { clusterId, generation }, head);
    if (file.engine === 'external') await initialise();
    else await whileEtcdWorks(etcdFolder(layout, generation), initialise);
  } finally {
    root.close();
  }
  logger.info({ generation, head: String(head.position) }, 'initialised etcd from this log');
  return { ...file, forming: false };
}
