/** Chooses the certificate with which replies to a signed message are encrypted. */

import type { SignerReport } from '#node/formats/crypto/cms/verify-signer.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { allowsMailUsage, bindsAddress, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { SignerAnnouncement } from '#node/mail/pipeline/contracts/discovered-keys.ts';

/**
 * Picks the certificate to encrypt replies to from those in a signed message (RFC 8551 §2.5.3.1). Trust is not checked
 * here.
 *
 * The preference is the one that the signer names, then the signer's own, then another with the same subject, then one
 * from the same CA: some clients do not name a separate encryption certificate, and some CAs put the purpose or a serial
 * number into the subject. No other qualifies, because the signature does not cover `includedCertificates` (DER).
 */
export function pickReplyCertificate(
  signer: Pick<SignerReport, 'certificate' | 'encryptionCertificate'>,
  includedCertificates: readonly Uint8Array[],
  address: string,
): SignerAnnouncement['replyCertificate'] {
  const { certificate: signingCertificate, encryptionCertificate: preferredCertificate } = signer;
  if (signingCertificate === null) return null;
  const isSuitable = (certificate: X509Certificate): boolean =>
    !isCa(certificate) && allowsMailUsage(certificate, 'encrypt') && bindsAddress(certificate, address);
  const chosen = [preferredCertificate, signingCertificate].find(
    (candidate) => candidate !== null && isSuitable(candidate),
  );
  const findWithSame = (name: 'subject' | 'issuer'): X509Certificate | null =>
    includedCertificates
      .flatMap(tryParse)
      .filter((candidate) => candidate[name].key === signingCertificate[name].key && isSuitable(candidate))
      .reduce<X509Certificate | null>((a, b) => (a !== null && a.notAfterMs >= b.notAfterMs ? a : b), null);
  const match = chosen ?? findWithSame('subject') ?? findWithSame('issuer');
  return match ? { certificate: match.der, others: includedCertificates } : null;
}

function tryParse(der: Uint8Array): X509Certificate[] {
  try {
    return [readCertificateCached(der)];
  } catch (error) {
    if (error instanceof X509Error) return [];
    throw error;
  }
}
