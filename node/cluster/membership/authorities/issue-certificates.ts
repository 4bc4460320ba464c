/**
 * Issues a member's certificates for gateway and etcd connections. The cluster's internal CAs sign them in the `keys`
 * process. `series` is the version number of a CA's key.
 */
import { administratorOf } from '#consensus/etcd/gateway-access.ts';
import type { NodeAuthorities, NodeAuthority } from '#domain/cluster/authority-renewal.ts';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  type ByCertificate,
  NODE_CERTIFICATES,
  type NodeCertificate,
} from '#node/cluster/membership/certificate-names.ts';
import type { MemberHosts } from '#node/cluster/membership/own-addresses.ts';
import { nodeUri } from '#node/cluster/peer/link/peer-identity.ts';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import {
  issueNodeAuthority,
  issueNodeCertificate,
} from '#node/formats/crypto/x509/issue-node-certificate.ts';
import type { KeysPort, NodeAuthorityName } from '#node/pki/keys/port.ts';

const CA_VALIDITY_DAYS = 3652; // Ten years. Renewed with a new generation or on command.
const CERTIFICATE_DAYS = 730; // The gateway renews them itself two months before they expire.

export type AuthorityKeys = Pick<KeysPort, 'nodeAuthorityKey' | 'signAsNodeAuthority'>;

const signerOf =
  (keys: AuthorityKeys, authority: NodeAuthorityName, series: number): Signer =>
  (scheme, tbs) =>
    keys.signAsNodeAuthority({ authority, series, scheme, tbs });

export async function makeAuthority(
  keys: AuthorityKeys,
  authority: NodeAuthorityName,
  { clusterId, series, atMs }: { clusterId: string; series: number; atMs: number },
): Promise<NodeAuthority> {
  const created = await issueNodeAuthority(
    {
      commonName: `${authority} ${series} ${clusterId}`,
      publicKey: await keys.nodeAuthorityKey({ authority, series }),
      validityDays: CA_VALIDITY_DAYS,
      atMs,
    },
    signerOf(keys, authority, series),
  );
  return { series, certificate: toBase64Url(created.der) };
}

export async function makeAuthorities(
  keys: AuthorityKeys,
  context: { clusterId: string; series: number; atMs: number },
): Promise<NodeAuthorities> {
  return {
    gateway: await makeAuthority(keys, 'gateway', context),
    peer: await makeAuthority(keys, 'peer', context),
    client: await makeAuthority(keys, 'client', context),
  };
}

interface Profile {
  readonly authority: NodeAuthorityName;
  commonName(node: string): string | null;
  readonly usages: readonly ('server' | 'client')[];
}

/** For each certificate: its CA, the name by which etcd identifies its holder, and its key usages. */
const PROFILES: Readonly<Record<NodeCertificate, Profile>> = {
  gateway: { authority: 'gateway', commonName: () => null, usages: ['server', 'client'] },
  // The etcd server also uses its certificate as a client, to connect to itself.
  'etcd-server': { authority: 'client', commonName: () => null, usages: ['server', 'client'] },
  'etcd-peer': { authority: 'peer', commonName: () => null, usages: ['server', 'client'] },
  'etcd-client': { authority: 'client', commonName: (node) => node, usages: ['client'] },
  'etcd-root': { authority: 'client', commonName: administratorOf, usages: ['client'] },
};

export const authorityOf = (name: NodeCertificate): NodeAuthorityName => PROFILES[name].authority;

/** Issues one certificate for each public key given. */
export async function issueCertificates(
  keys: AuthorityKeys,
  authorities: NodeAuthorities,
  member: MemberHosts,
  publicKeys: ByCertificate,
  atMs: number,
): Promise<ByCertificate> {
  const issued: ByCertificate = {};
  for (const name of NODE_CERTIFICATES) {
    const publicKey = publicKeys[name];
    if (!publicKey) continue;
    const { authority, commonName, usages } = PROFILES[name];
    const { series, certificate } = authorities[authority];
    const created = await issueNodeCertificate(
      {
        issuer: readCertificate(Buffer.from(fromBase64Url(certificate))),
        commonName: commonName(member.node),
        hosts: hostsOf(name, member),
        uris: name === 'gateway' ? [nodeUri(member.node)] : [],
        usages,
        publicKey,
        validityDays: CERTIFICATE_DAYS,
        atMs,
      },
      signerOf(keys, authority, series),
    );
    issued[name] = created.der;
  }
  return issued;
}

function hostsOf(name: NodeCertificate, { peerHost, etcdHosts }: MemberHosts): readonly string[] {
  if (name === 'gateway') return [peerHost];
  return name === 'etcd-server' || name === 'etcd-peer' ? etcdHosts : [];
}
