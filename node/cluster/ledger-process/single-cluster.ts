/** ClusterPort of a gateway on its own: nobody can take anything over, and every chore is its own. */

import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import type { ClusterAdministration } from '#node/cluster/administration/port.ts';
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

/** ClusterAdministration of a gateway on its own: it can become a cluster, and nothing else. */
export function singleAdministration(ports: FormPorts, reopen: () => void): ClusterAdministration {
  const notMember = async (): Promise<never> => {
    throw new ClusterError(
      'not-member',
      'This gateway is not a member of a cluster: sealgate cluster init, or join.',
    );
  };
  return {
    async form(meta) {
      const { formCluster } = await import('#node/cluster/membership/member/form-cluster.ts'); // With etcd's client.
      await formCluster(ports, meta);
      reopen();
    },
    token: notMember,
    admit: notMember,
    remove: notMember,
    readmit: notMember,
    recover: notMember,
    details: async () => ({
      ...{
        engine: [],
        external: '',
        room: null,
        warnings: [],
        advice: [],
        engineFault: '',
        progress: [],
        settling: '',
        mayCallOff: false,
      },
    }),
    close: async () => {},
  };
}
