/**
 * Checks a CA certificate against its profile before it is signed (CA/Browser Forum S/MIME Baseline Requirements 1.0,
 * §7.1.2.1 and §7.1.2.2).
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { CaPurpose } from '#domain/pki/certificates/certificate-authority.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from './certificate.ts';
import { attributeValues } from './distinguished-name.ts';
import { collectViolations, commonViolations, matchesIssuerKeyId } from './profile-rules.ts';

const ROOT_VALIDITY_DAYS_MAX = 9132; // §6.1.7.1
const ROOT_VALIDITY_DAYS_MIN = 2922;

export function rootProfileViolations(certificate: X509Certificate): string[] {
  const { extensions } = certificate;
  const days = (certificate.notAfterMs - certificate.notBeforeMs + 1_000) / DAY_MS;
  const rules: [boolean, string][] = [
    [days <= ROOT_VALIDITY_DAYS_MAX && days >= ROOT_VALIDITY_DAYS_MIN, 'validity of 8 to 25 years'],
    [certificate.isSelfIssued, 'not self-issued'],
    [extensions.basicConstraints?.ca === true, 'not marked as a CA'],
    [extensions.keyUsage?.size === 2, 'key usage other than certificates and CRLs'],
    [extensions.keyUsage?.has('keyCertSign') === true, 'cannot sign certificates'],
    [extensions.keyUsage?.has('cRLSign') === true, 'cannot sign CRLs'],
    [extensions.extendedKeyUsage === null, 'a root has no extended key usage'], // §7.1.2.1
    [extensions.subjectKeyId !== null, 'no key identifier'],
    [hasCompleteSubject(certificate), 'subject without CN, O and C'],
  ];
  return [...commonViolations(certificate), ...collectViolations(rules)];
}

const hasCompleteSubject = ({ subject }: X509Certificate): boolean =>
  [OID.commonName, OID.organizationName, OID.countryName].every(
    (type) => attributeValues(subject, type).length === 1,
  );

/** The purpose `people` means S/MIME certificates for users. */
const EXTENDED_KEY_USAGE_BY_PURPOSE: Readonly<Record<CaPurpose, string>> = {
  people: OID.emailProtection,
  servers: OID.serverAuth,
};

/** A CA for email must not also issue server certificates (§7.1.2.2 g). */
export function subordinateProfileViolations(
  certificate: X509Certificate,
  issuer: X509Certificate,
  purpose: CaPurpose,
): string[] {
  const { extensions } = certificate;
  const isHttp = (url: string): boolean => url.startsWith('http://');
  const rules: [boolean, string][] = [
    [certificate.issuer.key === issuer.subject.key, "issuer does not match the CA's name"],
    [!certificate.isSelfIssued, 'the same name as its issuer'],
    [certificate.notAfterMs <= issuer.notAfterMs, 'expires after its CA'],
    [matchesIssuerKeyId(certificate, issuer), "authority key identifier does not match the CA's key"],
    [extensions.subjectKeyId !== null, 'no key identifier'],
    [extensions.basicConstraints?.ca === true, 'not marked as a CA'],
    [extensions.keyUsage?.has('keyCertSign') === true, 'cannot sign certificates'],
    [extensions.keyUsage?.has('cRLSign') === true, 'cannot sign CRLs'],
    [
      extensions.extendedKeyUsage?.join() === EXTENDED_KEY_USAGE_BY_PURPOSE[purpose],
      `not for ${purpose} alone`,
    ],
    [purpose !== 'people' || extensions.policies.length > 0, 'no certificate policy'],
    [extensions.crlUrls.length > 0 && extensions.crlUrls.every(isHttp), 'no CRL address with http'],
    [extensions.issuerUrls.every(isHttp), 'an address of the issuer that is not http'],
    [hasCompleteSubject(certificate), 'subject without CN, O and C'],
  ];
  return [...commonViolations(certificate), ...collectViolations(rules)];
}

/** Why an externally certified CA cannot issue user certificates. `issuer` is null if unknown. */
export function externalCaViolations(
  certificate: X509Certificate,
  issuer: X509Certificate | null,
  nowMs: number,
): string[] {
  const { extensions } = certificate;
  const { extendedKeyUsage, policies } = extensions;
  return collectViolations([
    [extensions.basicConstraints?.ca === true, 'it is not marked as a CA (basicConstraints)'],
    [extensions.keyUsage?.has('keyCertSign') !== false, 'it is not allowed to sign certificates (keyUsage)'],
    [extensions.keyUsage?.has('cRLSign') !== false, 'it is not allowed to sign CRLs (keyUsage)'],
    [extensions.subjectKeyId !== null, 'it has no subject key identifier'],
    [extendedKeyUsage?.includes(OID.emailProtection) !== false, 'it is not for mail (extendedKeyUsage)'],
    [
      policies.length === 0 || policies.includes(OID.anyPolicy) || policies.some(isMailPolicy),
      'its policies exclude mail',
    ],
    [certificate.notAfterMs > nowMs, 'it has expired'],
    [issuer === null || certificate.notAfterMs <= issuer.notAfterMs, 'it expires after its issuer'],
    [extensions.unknownCritical.length === 0, 'it has an unknown critical extension'],
  ]);
}

/** S/MIME BR §7.1.6.1 */
const isMailPolicy = (policy: string): boolean => policy.startsWith('2.23.140.1.5.');
