/** Issues a TLS client certificate and key from our CA, with which a relay or device authenticates to the gateway. */
import { generateKeyPairSync, X509Certificate as NodeCertificate } from 'node:crypto';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { issueServerCertificate } from '#node/formats/crypto/x509/issue-server-certificate.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { CaPorts } from './ca-ports.ts';
import { createCaSigner, findIssuingCa, issuerUrls } from './own-ca.ts';

const VALIDITY_DAYS = 397; // Installed by hand, so renewed only once a year.

export interface DeviceIdentity {
  /** The PEM certificate, followed by its issuer's. */
  readonly certificate: string;
  /** PEM. The gateway does not store it. */
  readonly key: string;
  readonly sha256: string;
  readonly notAfterMs: number;
}

/** Returns null if there is no CA yet. */
export async function issueDeviceCertificate(
  ports: CaPorts,
  hostname: string,
  meta: CommandMeta,
): Promise<DeviceIdentity | null> {
  const ca = await findIssuingCa(ports, 'servers');
  if (!ca) return null;
  const { certificate: issuer, facts } = ca;
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  const request = { issuer, hostname, publicKey: spki, validityDays: VALIDITY_DAYS, atMs: meta.atMs };
  const certificate = await issueServerCertificate(
    { ...request, ...issuerUrls(ca), isForClient: true },
    createCaSigner(ports, ca),
  );
  const { sha256, notAfterMs } = certificate;
  const command = {
    type: 'RecordIssuedCertificate',
    authorityId: facts.authorityId,
    ...toCertificateDetails(certificate, null),
    at: meta.atMs,
  } as const;
  await execute(ports.ledger, certificateDecider, certificateStream(sha256), command, meta);
  const chain = issuer.isSelfIssued ? [certificate] : [certificate, issuer];
  return {
    certificate: chain.map(({ der }) => new NodeCertificate(der).toString()).join(''),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    sha256,
    notAfterMs,
  };
}
