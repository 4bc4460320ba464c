/**
 * Simulates someone who has a removed gateway's data folder and node key: signs certificates for another gateway with
 * the CA keys in its vault, and presents them at every port of the cluster.
 */
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { issueCertificates } from '#node/cluster/membership/authorities/issue-certificates.ts';
import {
  caCertificateFile,
  certificateToPem,
} from '#node/cluster/membership/authorities/node-certificates.ts';
import type { NodeCertificate } from '#node/cluster/membership/certificate-names.ts';
import type { KnownMember } from '#node/cluster/membership/cluster-file.ts';
import { urlToEndpoint } from '#node/cluster/membership/etcd/local-etcd.ts';
import { toMemberHosts } from '#node/cluster/membership/own-addresses.ts';
import { createPeerClient, splitAddress } from '#node/cluster/peer/link/peer-client.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import type { Layout } from '#node/platform/config/layout.ts';

const REQUEST_TIMEOUT_MS = 60_000; // An accepted client gets a response immediately; this allows for a busy machine.
const FIRST_SERIES = 1;
const FORGED = ['gateway', 'etcd-peer', 'etcd-root'] as const;

export interface Forged {
  readonly certificates: Readonly<Record<(typeof FORGED)[number], string>>;
  readonly key: string;
}

/** Certificates for `victim`, including etcd's administrator, signed by the CAs that `thief` received when it joined. */
export async function forge(thief: Layout, victim: KnownMember): Promise<Forged> {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const spki = publicKey.export({ format: 'der', type: 'spki' });
  const readAuthority = (name: 'gateway' | 'peer' | 'client') => ({
    series: FIRST_SERIES,
    certificate: new X509Certificate(readFileSync(caCertificateFile(thief.cluster, name))).raw.toString(
      'base64url',
    ),
  });
  const authorities = {
    gateway: readAuthority('gateway'),
    peer: readAuthority('peer'),
    client: readAuthority('client'),
  };
  const keys = createKeysClient(thief);
  try {
    const publicKeys = Object.fromEntries(FORGED.map((name): [NodeCertificate, Buffer] => [name, spki]));
    const hosts = toMemberHosts(victim.node, victim);
    const issued = await issueCertificates(keys, authorities, hosts, publicKeys, Date.now());
    return {
      certificates: {
        gateway: certificateToPem(issued.gateway!),
        'etcd-peer': certificateToPem(issued['etcd-peer']!),
        'etcd-root': certificateToPem(issued['etcd-root']!),
      },
      key: privateKey.export({ format: 'pem', type: 'pkcs8' }) as string,
    };
  } finally {
    keys.close();
  }
}

export interface AcceptingPorts {
  readonly client: boolean;
  readonly peer: boolean;
  readonly gateway: boolean;
}

/** The ports of `target` that accept the certificates. `member` is a gateway that knows the current CAs. */
export async function probeAccess(
  { certificates, key }: Forged,
  target: KnownMember,
  member: Pick<Layout, 'cluster'>,
): Promise<AcceptingPorts> {
  const ca = (name: 'gateway' | 'client') => readFileSync(caCertificateFile(member.cluster, name), 'utf8');
  const address = urlToEndpoint(target.etcdClient);
  const credentials = { ca: ca('client'), certificate: certificates['etcd-root'], key };
  const access = new EtcdAdministration({ endpoints: [address], credentials });
  const peers = createPeerClient({
    tls: () => ({ cert: certificates.gateway, key, ca: ca('gateway') }),
    resolveAddress: () => target.peerAddress,
  });
  try {
    return {
      client: await access.status(address).then(
        () => true,
        () => false,
      ),
      peer: await answersAsMember(urlToEndpoint(target.etcdPeer), certificates['etcd-peer'], key),
      gateway: await peers
        .request(target.node, { method: 'GET', path: '/log/segments/1', timeoutMs: REQUEST_TIMEOUT_MS })
        .then(({ status }) => status !== 401),
    };
  } finally {
    access.close();
    peers.close();
  }
}

/** Any response from etcd on this port means that the client was accepted as a member. */
function answersAsMember(address: string, cert: string, key: string): Promise<boolean> {
  const [host, port] = splitAddress(address);
  return new Promise((resolve) => {
    const outgoing = request({
      host,
      port,
      path: '/members',
      cert,
      key,
      rejectUnauthorized: false,
      agent: false,
    });
    outgoing.setTimeout(REQUEST_TIMEOUT_MS, () => outgoing.destroy());
    outgoing.on('response', (response) => {
      response.resume();
      resolve(true);
    });
    outgoing.on('error', () => resolve(false));
    outgoing.on('close', () => resolve(false));
    outgoing.end();
  });
}
