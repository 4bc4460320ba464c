/** Samples the state of this gateway and its cluster, from sources that are cheap enough to read every second. */
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { readCounts } from '#node/cluster/shadow/protocol/counts-file.ts';
import { readDowntimes } from '#node/host/supervisor/downtime-log.ts';
import { watchRunLevel } from '#node/platform/levels/run-level.ts';
import { filterAssignedAddresses, localAddresses } from '#node/platform/service-address/local-addresses.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { ClusterSample, Sample } from './observer.ts';

interface SamplerDeps extends Pick<ServiceDeps, 'settings' | 'layout' | 'log' | 'models'> {
  readonly cluster: Pick<ClusterPort, 'follow'>;
  readonly peerProxy: Pick<PeerProxyClient, 'probes'>;
}

export function createSampler({ settings, layout, log, models, cluster, peerProxy }: SamplerDeps) {
  const { addresses } = settings.service;
  const runLevel = watchRunLevel(layout, log);
  let latestView: ClusterView | null = null;
  let configuration = JSON.stringify(models.gateways.cluster);
  let knownStates: readonly { readonly node: string; readonly alive: boolean | null }[] = [];
  const subscription = cluster.follow((view) => {
    latestView = view;
  });

  async function sampleCluster(view: ClusterView): Promise<ClusterSample> {
    const probes = await peerProxy.probes();
    const members = view.members
      .filter(({ node }) => node !== view.self)
      .map(({ node, name, role }) => {
        const isWitness = role === 'witness';
        const isResponsive = isWitness
          ? knownStates.find((member) => member.node === node)?.alive
          : probes?.find((probe) => probe.node === node)?.isResponsive;
        return { node, name, isWitness, isResponsive: isResponsive ?? null };
      });
    const previousConfiguration = configuration;
    configuration = JSON.stringify(models.gateways.cluster);
    const leaving = view.departure?.givenUp === '' ? view.departure.node : null;
    return {
      id: view.clusterId,
      generation: view.generation,
      hasMajority: view.quorum,
      members,
      adopted: readCounts(layout.shadowCounts)?.adopted ?? null,
      isHandover: members.some(({ node, isResponsive }) => node === leaving && isResponsive),
      wasReconfigured: configuration !== previousConfiguration,
      isInMaintenance: runLevel() !== 'running' || leaving === view.self,
      holdsAddress: addresses.length > 0 && filterAssignedAddresses(addresses, localAddresses()).length > 0,
    };
  }

  return {
    async takeSample(): Promise<Sample | null> {
      const view = latestView;
      if (view === null) return null;
      const isMember = view.mode !== 'single' && !view.superseded;
      const clusterSample = isMember ? await sampleCluster(view) : null;
      return { downtimes: readDowntimes(layout) ?? [], cluster: clusterSample };
    },
    /** Takes the members from the gateway's status, because only etcd knows whether a witness responds. */
    noteMembers(members: typeof knownStates): void {
      knownStates = members;
    },
    stop: (): void => subscription.stop(),
  };
}
