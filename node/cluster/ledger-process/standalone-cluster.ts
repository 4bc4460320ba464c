/** The cluster ports of a gateway that is not a member of a cluster. */
import { Lock } from '#domain/kernel/lock.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { type ClusterAdministration, EMPTY_CLUSTER_DETAILS } from '#node/cluster/administration/port.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { FormClusterPorts } from '#node/cluster/membership/member/form-cluster.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';

const FIRST_EPOCH = 1;

/** ClusterPort of a standalone gateway. Nothing can be taken over, and it leads every background job. */
export function createStandaloneCluster(
  settings: Settings,
  { clusterId, node }: LedgerIdentity,
): ClusterPort {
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
export function createStandaloneAdministration(
  ports: FormClusterPorts,
  reopen: () => void,
): ClusterAdministration {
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
