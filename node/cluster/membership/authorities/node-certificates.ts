/**
 * This gateway's PEM certificates in `cluster/`: `gateway` for connections between gateways, and `etcd-server`,
 * `etcd-peer`, `etcd-client` and (on voters) the administrator's `etcd-root` for etcd. The directory also holds the
 * trusted CA of each of the three kinds, or two during a renewal. It never holds a CA's private key.
 */
import { createPublicKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import type { MemberFiles } from '#consensus/etcd/command-line.ts';
import { listTrustedCas, type NodeCas, type PartialNodeCas } from '#domain/cluster/ca-renewal.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  type DerByCertificateName,
  NODE_CERTIFICATES,
  type NodeCertificate,
} from '#node/cluster/membership/certificate-names.ts';
import { findIssuerInBundle } from '#node/cluster/peer/link/peer-identity.ts';
import type { PeerTls } from '#node/cluster/peer/link/peer-server.ts';
import type { NodeCaName } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const CA_NAMES: readonly NodeCaName[] = ['gateway', 'peer', 'client'];

export const certificateFile = (folder: string, name: NodeCertificate): string => join(folder, `${name}.crt`);
export const keyFile = (folder: string, name: NodeCertificate): string => join(folder, `${name}.key`);
export const caCertificateFile = (folder: string, name: NodeCaName): string => join(folder, `${name}-ca.crt`);

/** The files that an etcd member is started with. */
export const etcdFiles = (folder: string): MemberFiles => ({
  clientCa: caCertificateFile(folder, 'client'),
  serverCertificate: certificateFile(folder, 'etcd-server'),
  serverKey: keyFile(folder, 'etcd-server'),
  peerCa: caCertificateFile(folder, 'peer'),
  peerCertificate: certificateFile(folder, 'etcd-peer'),
  peerKey: keyFile(folder, 'etcd-peer'),
});

export const certificateToPem = (der: Uint8Array): string => new X509Certificate(Buffer.from(der)).toString();

/** Returns the public keys for these certificates, generating any missing private keys. */
export function ensureNodeKeys(folder: string, names: readonly NodeCertificate[]): DerByCertificateName {
  const keys: DerByCertificateName = {};
  for (const name of names) {
    const path = keyFile(folder, name);
    let pem = readTextIfExists(path);
    if (pem === null) {
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      pem = privateKey.export({ format: 'pem', type: 'pkcs8' }) as string;
      writeDurable(path, pem);
    }
    keys[name] = createPublicKey(pem).export({ format: 'der', type: 'spki' });
  }
  return keys;
}

export function writeCertificates(folder: string, certificates: DerByCertificateName): void {
  for (const name of NODE_CERTIFICATES) {
    const der = certificates[name];
    if (der) writeDurable(certificateFile(folder, name), certificateToPem(der));
  }
}

/** `extraCas` lists CAs to trust in addition to the issuing ones. Returns true if a file changed. */
export function writeCas(folder: string, cas: NodeCas, extraCas: PartialNodeCas = {}): boolean {
  let changed = false;
  for (const name of CA_NAMES) {
    const trusted = listTrustedCas(name, cas, extraCas);
    const text = trusted.map(({ certificate }) => certificateToPem(fromBase64Url(certificate))).join('');
    const path = caCertificateFile(folder, name);
    if (readTextIfExists(path) === text) continue;
    writeDurable(path, text);
    changed = true;
  }
  return changed;
}

/** The earliest expiry time of the certificates; null if one is missing. */
export function certificatesExpireAtMs(folder: string, names: readonly NodeCertificate[]): number | null {
  const expiries = names.map((name) => {
    const pem = readTextIfExists(certificateFile(folder, name));
    return pem === null ? null : new X509Certificate(pem).validToDate.getTime();
  });
  return expiries.some((expiry) => expiry === null) ? null : Math.min(...(expiries as number[]));
}

/**
 * TLS material for connections between gateways. The chain includes the CA, by which a joining gateway recognises us.
 * Throws if a file is missing.
 */
export function loadGatewayTls({ cluster }: Pick<Layout, 'cluster'>): PeerTls {
  const ca = readRequired(caCertificateFile(cluster, 'gateway'));
  const certificate = readRequired(certificateFile(cluster, 'gateway'));
  const issuer = findIssuerInBundle(ca, new X509Certificate(certificate));
  return {
    cert: certificate + (issuer?.toString() ?? ''),
    key: readRequired(keyFile(cluster, 'gateway')),
    ca,
  };
}

/** TLS material for connecting to etcd, as this gateway or as its administrator. */
export function loadEtcdTls(
  { cluster }: Pick<Layout, 'cluster'>,
  identity: 'etcd-client' | 'etcd-root' | 'etcd-server',
): PeerTls {
  return {
    cert: readRequired(certificateFile(cluster, identity)),
    key: readRequired(keyFile(cluster, identity)),
    ca: readRequired(caCertificateFile(cluster, 'client')),
  };
}

function readRequired(path: string): string {
  const text = readTextIfExists(path);
  if (text === null) throw new Error(`${path} is missing; restore it from a backup of this gateway`);
  return text;
}
