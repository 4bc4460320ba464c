/**
 * Issues a member's certificates for gateway and etcd connections. The cluster's internal CAs sign them in the `keys`
 * process. `series` is the version number of a CA's key.
 */
import { adminUserName } from '#consensus/etcd/gateway-access.ts';
import type { NodeCa, NodeCas } from '#domain/cluster/ca-renewal.ts';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  type DerByCertificateName,
  NODE_CERTIFICATES,
  type NodeCertificate,
} from '#node/cluster/membership/certificate-names.ts';
import type { MemberHosts } from '#node/cluster/membership/own-addresses.ts';
import { nodeUri } from '#node/cluster/peer/link/peer-identity.ts';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { issueNodeCa, issueNodeCertificate } from '#node/formats/crypto/x509/issue-node-certificate.ts';
import type { KeysPort, NodeCaName } from '#node/pki/keys/port.ts';

const CA_VALIDITY_DAYS = 3652; // Ten years. Renewed with a new generation or on command.
const CERTIFICATE_DAYS = 730; // The gateway renews them itself two months before they expire.

export type CaKeys = Pick<KeysPort, 'getNodeCaPublicKey' | 'signWithNodeCa'>;

const createSigner =
  (keys: CaKeys, authority: NodeCaName, series: number): Signer =>
  (scheme, tbs) =>
    keys.signWithNodeCa({ authority, keyVersion: series, scheme, tbs });

export async function createNodeCa(
  keys: CaKeys,
  authority: NodeCaName,
  { clusterId, series, atMs }: { clusterId: string; series: number; atMs: number },
): Promise<NodeCa> {
  const created = await issueNodeCa(
    {
      commonName: `${authority} ${series} ${clusterId}`,
      publicKey: await keys.getNodeCaPublicKey({ authority, keyVersion: series }),
      validityDays: CA_VALIDITY_DAYS,
      atMs,
    },
    createSigner(keys, authority, series),
  );
  return { series, certificate: toBase64Url(created.der) };
}

export async function createNodeCas(
  keys: CaKeys,
  context: { clusterId: string; series: number; atMs: number },
): Promise<NodeCas> {
  return {
    gateway: await createNodeCa(keys, 'gateway', context),
    peer: await createNodeCa(keys, 'peer', context),
    client: await createNodeCa(keys, 'client', context),
  };
}

interface Profile {
  readonly authority: NodeCaName;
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
  'etcd-root': { authority: 'client', commonName: adminUserName, usages: ['client'] },
};

export const issuingCaName = (name: NodeCertificate): NodeCaName => PROFILES[name].authority;

/** Issues one certificate for each public key given. */
export async function issueCertificates(
  keys: CaKeys,
  cas: NodeCas,
  member: MemberHosts,
  publicKeys: DerByCertificateName,
  atMs: number,
): Promise<DerByCertificateName> {
  const issued: DerByCertificateName = {};
  for (const name of NODE_CERTIFICATES) {
    const publicKey = publicKeys[name];
    if (!publicKey) continue;
    const { authority, commonName, usages } = PROFILES[name];
    const { series, certificate } = cas[authority];
    const created = await issueNodeCertificate(
      {
        issuer: readCertificate(Buffer.from(fromBase64Url(certificate))),
        commonName: commonName(member.node),
        hosts: certificateHosts(name, member),
        uris: name === 'gateway' ? [nodeUri(member.node)] : [],
        usages,
        publicKey,
        validityDays: CERTIFICATE_DAYS,
        atMs,
      },
      createSigner(keys, authority, series),
    );
    issued[name] = created.der;
  }
  return issued;
}

function certificateHosts(name: NodeCertificate, { peerHost, etcdHosts }: MemberHosts): readonly string[] {
  if (name === 'gateway') return [peerHost];
  return name === 'etcd-server' || name === 'etcd-peer' ? etcdHosts : [];
}
