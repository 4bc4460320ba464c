/** Creates clients for the cluster's etcd, as this gateway or (on voters) as its administrator. */

import type { ClientCredentials } from '#consensus/etcd/endpoint.ts';
import { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { votes } from '#domain/cluster/gateway-role.ts';
import { etcdTls } from '#node/cluster/membership/authorities/node-certificates.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { externalQuorum, externalSettings } from './external-etcd.ts';
import { type EtcdLocation, endpointOf } from './local-etcd.ts';

export const etcdPrefix = (clusterId: string): string => `/sealgate/${clusterId}/`;

/** `host:port` of the voting members, the local one first. */
export function etcdEndpoints({ members, node }: Pick<ClusterFile, 'members' | 'node'>): string[] {
  const voting = members.filter(votes);
  const own = voting.filter((member) => member.node === node);
  return [...new Set([...own, ...voting].map(({ etcdClient }) => endpointOf(etcdClient)))];
}

export function credentialsOf(layout: Layout, as: 'etcd-client' | 'etcd-root'): ClientCredentials {
  const { ca, cert, key } = etcdTls(layout, as);
  return { ca, certificate: cert, key };
}

export function quorumAccess(
  layout: Layout,
  { clusterId }: Pick<ClusterFile, 'clusterId'>,
  endpoints: readonly string[],
  as: 'etcd-client' | 'etcd-root' = 'etcd-client',
): EtcdQuorum {
  return new EtcdQuorum({ endpoints, credentials: credentialsOf(layout, as), prefix: etcdPrefix(clusterId) });
}

/** Connects as this gateway to the managed or external etcd. Throws ClusterError if the settings do not match. */
export function memberQuorum(
  { settings, layout }: EtcdLocation,
  file: Pick<ClusterFile, 'clusterId' | 'generation' | 'engine'>,
  endpoints: readonly string[],
): EtcdQuorum {
  if (file.engine === 'external') return externalQuorum(externalSettings(settings), file.generation);
  return quorumAccess(layout, file, endpoints);
}

export function administrationAccess(layout: Layout, endpoints: readonly string[]): EtcdAdministration {
  return new EtcdAdministration({ endpoints, credentials: credentialsOf(layout, 'etcd-root') });
}
