/**
 * Opens this gateway's log, either standalone or as a cluster member, depending on `cluster/cluster.json`. This is the
 * only place that chooses between the implementations.
 */

import { LevelEventLog } from '#consensus/level-event-log.ts';
import { Lock } from '#domain/kernel/lock.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import {
  type ClusterAdministration,
  EMPTY_CLUSTER_DETAILS,
  type OpenedLedger,
} from '#node/cluster/administration/port.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { discardFormation, endFormation } from '#node/cluster/membership/generation/formation.ts';
import type { FormClusterPorts } from '#node/cluster/membership/member/form-cluster.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import {
  assertLogReadable,
  createGatedAppend,
  maxReadableFormat,
} from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';
import { logAsLedger } from '#node/storage/ledger/log/log-as-ledger.ts';

const FIRST_EPOCH = 1;

/** `reopen` is called when the cluster file has changed. */
export async function openLedger(
  context: ProcessContext,
  identity: LedgerIdentity,
  reopen: () => void,
): Promise<OpenedLedger> {
  const file = readClusterFile(context.layout);
  if (!file) return openStandalone(context, identity, reopen);
  await discardFormation(context.layout);
  // Loaded lazily, so that a standalone gateway spends no memory on the etcd client.
  const { openMember } = await import('#node/cluster/membership/member/open-member.ts');
  return openMember(context, identity, file, reopen);
}

async function openStandalone(
  context: ProcessContext,
  identity: LedgerIdentity,
  reopen: () => void,
): Promise<OpenedLedger> {
  const { settings, layout } = context;
  const { clusterId, node, signer, verifyKey } = identity;
  const log = await LevelEventLog.open({
    folder: layout.ledger,
    clusterId,
    signer,
    keys: (name) => (name === node ? verifyKey : null),
  });
  await assertLogReadable(log).catch(async (error: Error) => {
    await log.close();
    throw error;
  });
  if (await endFormation(layout, logAsLedger(log))) {
    await log.close();
    return openLedger(context, identity, reopen);
  }
  const keys = createKeysClient(layout);
  const cluster = createStandaloneCluster(settings, identity);
  const append = createGatedAppend(log, () => cluster.view());
  const ports = { settings, layout, identity, ledger: logAsLedger(log, append), keys };
  return {
    log,
    append,
    cluster,
    administration: createStandaloneAdministration(ports, reopen),
    signers: () => ({}),
    async close() {
      keys.close();
      await log.close();
    },
  };
}

/** ClusterPort of a standalone gateway. Nothing can be taken over, and it leads every background job. */
function createStandaloneCluster(settings: Settings, { clusterId, node }: LedgerIdentity): ClusterPort {
  const { address, port, advertise } = settings.cluster.peer;
  const view: ClusterView = {
    mode: 'single',
    clusterId,
    generation: 1,
    self: node,
    quorum: true,
    reason: '',
    members: [
      {
        node,
        name: settings.node,
        role: 'voter',
        site: settings.cluster.site,
        peerAddress: advertise ?? `${bracketHost(address)}:${port}`,
        alive: true,
        spoolEpoch: FIRST_EPOCH,
        spoolOwner: node,
        ackedPosition: null,
        twinHosts: [],
        version: VERSION,
        maxLogFormat: maxReadableFormat(),
      },
    ],
    formerMembers: [],
    departure: null,
    spoolEpoch: FIRST_EPOCH,
    leaseUntilNs: null,
  };
  return {
    view: async () => view,
    follow(listener) {
      listener(view);
      return { done: new Promise(() => {}), stop() {} };
    },
    claimSpool: async (owner) => ({ claimed: false, epoch: FIRST_EPOCH, owner }),
    renewSpool: async () => ({ renewed: false, epoch: FIRST_EPOCH, owner: node }),
    isLeader: async () => true,
  };
}

/** ClusterAdministration of a standalone gateway, which can only form a cluster. */
function createStandaloneAdministration(ports: FormClusterPorts, reopen: () => void): ClusterAdministration {
  const forming = new Lock(); // A caller that was killed may repeat its request while the first one still runs.
  const rejectNotMember = async (): Promise<never> => {
    throw new ClusterError(
      'not-member',
      'This gateway is not a member of a cluster: sealgate cluster init, or join.',
    );
  };
  return {
    async formCluster(settings, meta) {
      // Loaded lazily, because it pulls in the etcd client.
      const { formCluster } = await import('#node/cluster/membership/member/form-cluster.ts');
      try {
        await forming.run(() => formCluster(ports, settings, meta));
      } finally {
        if (readClusterFile(ports.layout)) reopen();
      }
    },
    createToken: rejectNotMember,
    admit: rejectNotMember,
    checkAdmission: rejectNotMember,
    remove: rejectNotMember,
    readmit: rejectNotMember,
    recover: rejectNotMember,
    details: async () => EMPTY_CLUSTER_DETAILS,
  };
}
