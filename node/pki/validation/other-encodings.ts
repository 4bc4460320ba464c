/**
 * A fingerprint also covers bytes that the issuer did not sign: anyone can re-encode a certificate's outer lengths, or invert
 * its ECDSA signature. A record of the certificate must apply to those copies too.
 */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { cachedCertificate } from '#node/formats/crypto/x509/certificate-cache.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The stored certificates with the same signed content and another fingerprint. */
export const otherEncodings = (
  { certificates }: Pick<ReadModels, 'certificates'>,
  certificate: X509Certificate,
): KnownCertificate[] =>
  certificates
    .ofKey(certificate.publicKeySha256)
    .filter(
      ({ facts }) =>
        facts.sha256 !== certificate.sha256 &&
        facts.serial === certificate.serial &&
        certificate.hasSameContent(cachedCertificate(fromBase64Url(facts.der))),
    );
