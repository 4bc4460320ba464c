/**
 * Readmits a member from an older generation. The response has certificates from the new CAs, the etcd addresses, and
 * whether the member's head is part of this log. A generation is the life of one etcd cluster; recovering from a lost
 * majority starts the next.
 */

import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { grantGatewayAccess } from '#consensus/etcd/gateway-access.ts';
import { QuorumError } from '#consensus/key-value-quorum.ts';
import type { LocalLog } from '#consensus/local-log.ts';
import { additionalTrustedCas } from '#domain/cluster/ca-renewal.ts';
import { type CaKeys, issueCertificates } from '#node/cluster/membership/authorities/issue-certificates.ts';
import { type ClusterFile, toKnownMember } from '#node/cluster/membership/cluster-file.ts';
import { etcdPrefix } from '#node/cluster/membership/etcd/etcd-access.ts';
import {
  decodeCertificates,
  encodeCertificates,
  type Readmission,
  type ReadmitRequest,
} from '#node/cluster/membership/join-protocol.ts';
import { toMemberHosts } from '#node/cluster/membership/own-addresses.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';

export interface ReadmitPorts {
  readonly log: Pick<LocalLog, 'read'>;
  readonly keys: CaKeys;
  readonly administration: EtcdAdministration | null;
  readonly gateways: GatewaysProjection;
  file(): ClusterFile;
  readonly nowMs: () => number;
}

export async function readmitMember(
  ports: ReadmitPorts,
  node: string,
  { publicKeys, head }: ReadmitRequest,
): Promise<Readmission> {
  const { gateways, administration, keys } = ports;
  const { cluster } = gateways;
  const file = ports.file();
  const member = gateways.findMember(node);
  if (cluster.status !== 'formed' || !member)
    return { kind: 'refused', refusal: 'removed-member', detail: '' };
  // The member list is valid for this generation only once its start event is recorded.
  if (file.pending || (!administration && file.engine === 'own'))
    return { kind: 'refused', refusal: 'not-a-voter', detail: '' };
  try {
    if (administration) await grantGatewayAccess(administration, etcdPrefix(file.clusterId), node);
    const hosts = toMemberHosts(node, member);
    const { generation, authorities, members } = cluster;
    const memberKeys = decodeCertificates(publicKeys);
    const issued = await issueCertificates(keys, authorities, hosts, memberKeys, ports.nowMs());
    return {
      kind: 'admitted',
      onChain: await isOnChain(ports.log, head),
      response: {
        v: 1,
        clusterId: file.clusterId,
        generation,
        founder: file.founder,
        admittedAt: '0',
        role: member.role,
        engine: file.engine,
        authorities,
        alsoTrusted: additionalTrustedCas(cluster),
        certificates: encodeCertificates(issued),
        engineMembers: [],
        members: members.map(toKnownMember),
      },
    };
  } catch (error) {
    if (!(error instanceof QuorumError)) throw error;
    return { kind: 'refused', refusal: 'no-quorum', detail: error.message };
  }
}

async function isOnChain(log: Pick<LocalLog, 'read'>, head: ReadmitRequest['head']): Promise<boolean> {
  const position = BigInt(head.position);
  if (position === 0n) return true;
  for await (const event of log.read(position, position)) {
    return Buffer.from(event.hash).toString('hex') === head.hash;
  }
  return false;
}
