/** A minimal gateway CA for tests. */
import {
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  X509Certificate as NodeCertificate,
  sign,
} from 'node:crypto';
import { nodeUri } from '#node/cluster/peer/link/peer-identity.ts';
import type { PeerTls } from '#node/cluster/peer/link/peer-server.ts';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { issueNodeCa, issueNodeCertificate } from '#node/formats/crypto/x509/issue-node-certificate.ts';

export interface ScratchCa {
  readonly certificate: X509Certificate;
  readonly pem: string;
  /** `key` is PEM; a new key is generated if it is omitted. */
  issueTls(node: string, hosts?: readonly string[], key?: string): Promise<PeerTls>;
}

const pem = (der: Uint8Array): string => new NodeCertificate(Buffer.from(der)).toString();
const newKey = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
    format: 'pem',
    type: 'pkcs8',
  }) as string;
const spki = (key: KeyObject): Buffer => key.export({ format: 'der', type: 'spki' });

export async function scratchCa(): Promise<ScratchCa> {
  const own = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const signer: Signer = async (_scheme, tbs) => sign('sha256', tbs, own.privateKey);
  const atMs = Date.now();
  const certificate = await issueNodeCa(
    { commonName: 'test', publicKey: spki(own.publicKey), validityDays: 10, atMs },
    signer,
  );
  return {
    certificate,
    pem: pem(certificate.der),
    async issueTls(node, hosts = [], known = undefined) {
      const own = known ?? newKey();
      const issued = await issueNodeCertificate(
        {
          issuer: certificate,
          commonName: null,
          hosts,
          uris: [nodeUri(node)],
          usages: ['server', 'client'],
          publicKey: spki(createPublicKey(own)),
          validityDays: 5,
          atMs,
        },
        signer,
      );
      return { cert: pem(issued.der), key: own, ca: pem(certificate.der) };
    },
  };
}
