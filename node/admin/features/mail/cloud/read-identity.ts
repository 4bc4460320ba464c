/** What a file with a certificate and its private key holds, for TLS connections in which the gateway shows who it is. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

export interface TlsIdentityFile {
  /** PEM, the gateway's own first. */
  readonly certificate: string;
  readonly key: string;
  readonly names: readonly string[];
  readonly notAfterMs: number;
}

export function readIdentity(pem: string): TlsIdentityFile {
  const found = pem.match(CERTIFICATE) ?? [];
  try {
    const key = createPrivateKey(pem.replace(CERTIFICATE, ''));
    const certificates = found.map((item) => new X509Certificate(item));
    const own = certificates.find((item) => item.checkPrivateKey(key));
    if (!own) throw new Error('they do not belong together');
    const chain = [own, ...certificates.filter((item) => item !== own)];
    return {
      certificate: chain.map(String).join(''),
      key: key.export({ format: 'pem', type: 'pkcs8' }).toString(),
      names: namesOf(own),
      notAfterMs: own.validToDate.getTime(),
    };
  } catch {
    throw new AdminRefusal(
      'malformed',
      'The file must hold a certificate and its private key (PEM), the key without a password.',
    );
  }
}

/** DNS names; a certificate of today has them nowhere else (RFC 9525 §2). */
const namesOf = ({ subjectAltName = '' }: X509Certificate): string[] =>
  [...subjectAltName.matchAll(/(?:^|, )DNS:([^,"]+)/g)].map(([, name]) => (name as string).toLowerCase());
