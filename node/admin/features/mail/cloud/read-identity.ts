/** Reads the TLS client certificate that an operator uploads for a cloud mail server. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

export interface TlsIdentityFile {
  /** PEM chain, starting with the gateway's certificate. */
  readonly certificate: string;
  readonly key: string;
  readonly names: readonly string[];
  readonly notAfterMs: number;
}

/** Parses a PEM file with the certificate and private key that the gateway uses to authenticate in TLS. */
export function readIdentity(pem: string): TlsIdentityFile {
  const pemBlocks = pem.match(PEM_CERTIFICATE) ?? [];
  try {
    const key = createPrivateKey(pem.replace(PEM_CERTIFICATE, ''));
    const certificates = pemBlocks.map((item) => new X509Certificate(item));
    const leaf = certificates.find((item) => item.checkPrivateKey(key));
    if (!leaf) throw new Error('the certificate and the key do not match');
    const chain = [leaf, ...certificates.filter((item) => item !== leaf)];
    return {
      certificate: chain.map(String).join(''),
      key: key.export({ format: 'pem', type: 'pkcs8' }).toString(),
      names: dnsNames(leaf),
      notAfterMs: leaf.validToDate.getTime(),
    };
  } catch {
    throw new AdminRefusal('malformed', 'input.certificateAndKey');
  }
}

/** DNS names from subjectAltName, the only place where current certificates carry them (RFC 9525 §2). */
const dnsNames = ({ subjectAltName = '' }: X509Certificate): string[] =>
  [...subjectAltName.matchAll(/(?:^|, )DNS:([^,"]+)/g)].map(([, name]) => (name as string).toLowerCase());
