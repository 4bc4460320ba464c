/**
 * Generates a key and certificate for connections on which both sides pin each other's certificate. The issuer is
 * irrelevant, and no renewal is needed.
 */
import { generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import { issueNodeCa, issueNodeCertificate } from '#node/formats/crypto/x509/issue-node-certificate.ts';

const VALIDITY_DAYS = 36_500;

/** PEM. */
export interface TlsIdentity {
  readonly certificate: string;
  readonly key: string;
  /** SHA-256 of the certificate, hex. */
  readonly fingerprint: string;
}

const createSigner =
  (key: KeyObject): Signer =>
  async (_scheme, tbs) =>
    sign('sha256', tbs, { key, dsaEncoding: 'der' });

export async function createTlsIdentity(name: string, atMs: number): Promise<TlsIdentity> {
  const exportSpki = (key: KeyObject): Buffer => key.export({ type: 'spki', format: 'der' });
  const root = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const leaf = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const common = { commonName: name, validityDays: VALIDITY_DAYS, atMs };
  const signer = createSigner(root.privateKey);
  const issuer = await issueNodeCa({ ...common, publicKey: exportSpki(root.publicKey) }, signer);
  const certificate = await issueNodeCertificate(
    {
      ...common,
      issuer,
      hosts: [],
      uris: [],
      usages: ['server', 'client'],
      publicKey: exportSpki(leaf.publicKey),
    },
    signer,
  );
  return {
    certificate: new X509Certificate(certificate.der).toString(),
    key: leaf.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    fingerprint: certificate.sha256,
  };
}
