/**
 * A fingerprint also covers bytes that the issuer did not sign: anyone can re-encode a certificate's outer lengths, or invert
 * its ECDSA signature. A record of the certificate must apply to those copies too.
 */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The stored certificates with the same signed content and another fingerprint. An erased one is known by its key and serial number. */
export function findOtherEncodings(
  { certificates }: Pick<ReadModels, 'certificates'>,
  certificate: X509Certificate,
): KnownCertificate[] {
  const { sha256, serial, publicKeySha256 } = certificate;
  const isCandidate = ({ facts }: KnownCertificate): boolean =>
    facts.sha256 !== sha256 && facts.serial === serial;
  const stored = certificates
    .listByKey(publicKeySha256)
    .filter(isCandidate)
    .filter(({ facts }) => certificate.hasSameContent(readCertificateCached(fromBase64Url(facts.der))));
  return [...stored, ...certificates.listErasedByKey(publicKeySha256).filter(isCandidate)];
}
