/** Tells an operator what `cluster init` would do, and which addresses other gateways could not reach. */

import { formatEtcdVersion } from '#consensus/etcd/version-rules.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { checkEtcdBinary } from '#node/cluster/membership/etcd/etcd-binary.ts';
import {
  describeExternalEtcd,
  type ExternalSettings,
} from '#node/cluster/membership/etcd/external-settings.ts';
import { urlToEndpoint } from '#node/cluster/membership/etcd/local-etcd.ts';
import { ownAddresses } from '#node/cluster/membership/own-addresses.ts';
import { splitAddress } from '#node/cluster/peer/link/peer-client.ts';
import type { Settings } from '#node/platform/config/settings.ts';

/** Loopback and wildcard addresses. */
const LOCAL_ONLY = /^(localhost|127(\.\d+){3}|0\.0\.0\.0|::1?)$/i;

/** Rejects if the cluster cannot be created, or exists. */
export async function planInit(cluster: Pick<ClusterClient, 'view'>, settings: Settings): Promise<string[]> {
  if ((await cluster.view()).mode !== 'single') {
    throw new ClusterError('already-member', 'This gateway is already a member of a cluster.');
  }
  if (settings.cluster.external) return externalPlan(settings, settings.cluster.external);
  const { version, warning } = await checkEtcdBinary(settings.cluster.etcd.binary);
  const { peerAddress, etcdClient, etcdPeer } = ownAddresses(settings);
  return [
    `etcd ${formatEtcdVersion(version)} is started on ${etcdClient} and ${etcdPeer}, detached from the gateway`,
    `other gateways reach this one on ${peerAddress}`,
    'three cluster CAs are created; their keys are stored in the vault',
    "the event log is kept and becomes the cluster's event log",
    ...(warning === '' ? [] : [`warning: ${warning}`]),
  ];
}

function externalPlan(settings: Settings, external: ExternalSettings): string[] {
  return [
    `${describeExternalEtcd(external)} orders the changes; nothing but this prefix is read or written there`,
    `other gateways reach this one on ${ownAddresses(settings).peerAddress}`,
    'three cluster CAs are created; their keys are stored in the vault',
    "the event log is kept and becomes the cluster's event log; no gateway votes",
  ];
}

/** A member can change its peer address later, but not that of its etcd. */
export function loopbackWarnings(settings: Settings): string[] {
  const { peerAddress, etcdPeer } = ownAddresses(settings);
  const isLocal = (address: string): boolean => LOCAL_ONLY.test(splitAddress(address)[0]);
  const etcd = urlToEndpoint(etcdPeer);
  const warnings = [
    isLocal(peerAddress) &&
      `other machines cannot reach ${peerAddress}: set cluster.peer.address and cluster.peer.advertise in sealgate.yaml`,
    !settings.cluster.external &&
      isLocal(etcd) &&
      `other machines cannot reach etcd on ${etcd}, and a member cannot change that address: set cluster.etcd.address and cluster.etcd.advertiseHost in sealgate.yaml before you create the cluster`,
  ];
  return warnings.flatMap((warning) => (warning ? `warning: ${warning}` : []));
}
