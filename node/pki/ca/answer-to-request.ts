/** Certificates that somebody else made for a request of ours: which of them answers it, and which stand above. */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';

/** `request`: PKCS#10, DER; it holds the SubjectPublicKeyInfo as it stands. */
export const isAnswerTo = (request: Base64Url, { spki }: X509Certificate): boolean =>
  Buffer.from(request, 'base64url').includes(Buffer.from(spki));

/** Issuers up to a root, as far as they came along. */
export function chainAbove(own: X509Certificate, others: readonly X509Certificate[]): X509Certificate[] {
  const chain: X509Certificate[] = [];
  for (let last = own; !last.isSelfIssued && chain.length < others.length; ) {
    const issuer = others.find((one) => one.subject.key === last.issuer.key && last.isSignedBy(one));
    if (!issuer) break;
    chain.push(issuer);
    last = issuer;
  }
  return chain;
}
