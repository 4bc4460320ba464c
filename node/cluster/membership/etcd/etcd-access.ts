/** Creates clients for the cluster's etcd, as this gateway or (on voters) as its administrator. */

import type { ClientCredentials } from '#consensus/etcd/endpoint.ts';
import { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import { loadEtcdTls } from '#node/cluster/membership/authorities/node-certificates.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createExternalQuorum, requireExternalSettings } from './external-etcd.ts';
import { type EtcdLocation, urlToEndpoint } from './local-etcd.ts';

export const etcdPrefix = (clusterId: string): string => `/sealgate/${clusterId}/`;

/** `host:port` of the voting members, the local one first. */
export function etcdEndpoints({ members, node }: Pick<ClusterFile, 'members' | 'node'>): string[] {
  const voting = members.filter(isVoting);
  const local = voting.filter((member) => member.node === node);
  return [...new Set([...local, ...voting].map(({ etcdClient }) => urlToEndpoint(etcdClient)))];
}

export function loadEtcdCredentials(
  layout: Layout,
  identity: 'etcd-client' | 'etcd-root',
): ClientCredentials {
  const { ca, cert, key } = loadEtcdTls(layout, identity);
  return { ca, certificate: cert, key };
}

export function createQuorumClient(
  layout: Layout,
  { clusterId }: Pick<ClusterFile, 'clusterId'>,
  endpoints: readonly string[],
  identity: 'etcd-client' | 'etcd-root' = 'etcd-client',
): EtcdQuorum {
  return new EtcdQuorum({
    endpoints,
    credentials: loadEtcdCredentials(layout, identity),
    prefix: etcdPrefix(clusterId),
  });
}

/** Connects as this gateway to the managed or external etcd. Throws ClusterError if the settings do not match. */
export function createMemberQuorum(
  { settings, layout }: EtcdLocation,
  file: Pick<ClusterFile, 'clusterId' | 'generation' | 'engine'>,
  endpoints: readonly string[],
): EtcdQuorum {
  if (file.engine === 'external')
    return createExternalQuorum(requireExternalSettings(settings), file.generation);
  return createQuorumClient(layout, file, endpoints);
}

export function createEtcdAdministration(layout: Layout, endpoints: readonly string[]): EtcdAdministration {
  return new EtcdAdministration({ endpoints, credentials: loadEtcdCredentials(layout, 'etcd-root') });
}
