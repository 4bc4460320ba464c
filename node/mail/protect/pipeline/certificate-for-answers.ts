/**
 * Which of the certificates that came with a signed mail answers are encrypted to (RFC 8551 §2.5.3.1).
 *
 * The one that the signer names, else the signer's own, else another one of the same subject: people whose CA gives them
 * two, one to sign and one to encrypt, do not always have a program that names the second.
 */
import type { SignerReport } from '#node/formats/crypto/cms/judge-signer.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { allowsMailUsage, bindsAddress, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { Announced } from './brought-keys.ts';
import { rememberedCertificate } from './remembered-certificate.ts';

/** `sent`: DER. Whether it is trusted is not judged here. */
export function certificateForAnswers(
  signer: Pick<SignerReport, 'certificate' | 'encryptionCertificate'>,
  sent: readonly Uint8Array[],
  address: string,
): Announced['forAnswers'] {
  const { certificate: own, encryptionCertificate: named } = signer;
  if (own === null) return null;
  const serves = (certificate: X509Certificate): boolean =>
    !isCa(certificate) && allowsMailUsage(certificate, 'encrypt') && bindsAddress(certificate, address);
  const chosen = [named, own].find((one) => one !== null && serves(one));
  const found =
    chosen ??
    sent
      .flatMap(readable)
      .filter((one) => one.subject.key === own.subject.key && serves(one))
      .reduce<X509Certificate | null>((a, b) => (a !== null && a.notAfterMs >= b.notAfterMs ? a : b), null);
  return found ? { certificate: found.der, others: sent } : null;
}

function readable(der: Uint8Array): X509Certificate[] {
  try {
    return [rememberedCertificate(der)];
  } catch (error) {
    if (error instanceof X509Error) return [];
    throw error;
  }
}
