/** ClusterPort of a standalone gateway. Nothing can be taken over, and it leads every background job. */

import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { type ClusterAdministration, NO_DETAILS } from '#node/cluster/administration/port.ts';
import type { FormPorts } from '#node/cluster/membership/member/form-cluster.ts';
import { bracketed } from '#node/platform/config/bracketed.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { readsFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerIdentity } from '#node/storage/ledger/log/identity.ts';

const FIRST_EPOCH = 1;

export function singleCluster(settings: Settings, { clusterId, node }: LedgerIdentity): ClusterPort {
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
        peerAddress: advertise ?? `${bracketed(address)}:${port}`,
        alive: true,
        spoolEpoch: FIRST_EPOCH,
        spoolOwner: node,
        ackedPosition: null,
        twinHosts: [],
        version: VERSION,
        reads: readsFormat(),
      },
    ],
    former: [],
    departure: null,
    spoolEpoch: FIRST_EPOCH,
    leaseUntilNs: null,
  };
  return {
    view: async () => view,
    follow(on) {
      on(view);
      return { done: new Promise(() => {}), stop() {} };
    },
    claimSpool: async (owner) => ({ claimed: false, epoch: FIRST_EPOCH, owner }),
    renewSpool: async () => ({ renewed: false, epoch: FIRST_EPOCH, owner: node }),
    leads: async () => true,
  };
}

/** ClusterAdministration of a standalone gateway, which can only form a cluster. */
export function singleAdministration(ports: FormPorts, reopen: () => void): ClusterAdministration {
  const notMember = async (): Promise<never> => {
    throw new ClusterError(
      'not-member',
      'This gateway is not a member of a cluster: sealgate cluster init, or join.',
    );
  };
  return {
    async form(meta) {
      const { formCluster } = await import('#node/cluster/membership/member/form-cluster.ts'); // Loaded lazily, because it pulls in the etcd client.
      await formCluster(ports, meta);
      reopen();
    },
    token: notMember,
    admit: notMember,
    remove: notMember,
    readmit: notMember,
    recover: notMember,
    details: async () => NO_DETAILS,
  };
}
