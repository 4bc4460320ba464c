/**
 * Checks a user certificate against the CA/Browser Forum S/MIME Baseline Requirements 1.0.10 (strict and multipurpose).
 * The check runs before any such certificate is signed.
 */

import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { X509Certificate } from './certificate.ts';
import { iterateExtensions, type KeyUsageBit } from './extensions.ts';
import { certificateAddresses } from './mail-usage.ts';
import {
  collectViolations,
  commonViolations,
  encryptionUsageBit,
  matchesIssuerKeyId,
} from './profile-rules.ts';
import { detectSubjectKind, MAIL_POLICIES, subjectViolations } from './subject-profile.ts';

const MAIL_VALIDITY_DAYS_MAX = 825; // §6.3.2, strict and multipurpose
const BACKDATE_MS_MAX = 48 * HOUR_MS; // As for TLS certificates; the S/MIME rules give no number.

/** Returns an empty list if the certificate may be issued. */
export function mailProfileViolations(
  certificate: X509Certificate,
  issuer: X509Certificate,
  nowMs: number,
): string[] {
  const { extensions } = certificate;
  const { extendedKeyUsage, crlUrls, issuerUrls, ocspUrls } = extensions;
  const days = (certificate.notAfterMs - certificate.notBeforeMs + 1_000) / DAY_MS;
  const kind = detectSubjectKind(certificate);
  const rules: [boolean, string][] = [
    [days <= MAIL_VALIDITY_DAYS_MAX, `valid for more than ${MAIL_VALIDITY_DAYS_MAX} days`],
    [certificate.notBeforeMs >= nowMs - BACKDATE_MS_MAX, 'dated back by more than 48 hours'],
    [certificate.notAfterMs > nowMs, 'expired before it is issued'],
    [certificate.notAfterMs <= issuer.notAfterMs, 'expires after its CA'],
    // §7.1.4.1: octet by octet.
    [Buffer.compare(certificate.issuer.der, issuer.subject.der) === 0, "issuer does not match the CA's name"],
    [matchesIssuerKeyId(certificate, issuer), "authority key identifier does not match the CA's key"],
    [extendedKeyUsage?.includes(OID.emailProtection) === true, 'not for mail protection'],
    [!extendedKeyUsage?.some((usage) => !ALLOWED_USAGES.includes(usage)), 'for more than mail'],
    [extensions.basicConstraints?.ca !== true, 'a user certificate must not be a CA'],
    [extensions.basicConstraints?.pathLength == null, 'a path length in a user certificate'],
    [kind !== null, 'not exactly one policy of the baseline rules'],
    [satisfiesStrictPolicy(certificate), 'a strict certificate is for mail protection only'],
    [crlUrls.some(isHttp), 'no CRL address'],
    [crlUrls.every(isHttp), 'a CRL address that is not http'],
    [[...issuerUrls, ...ocspUrls].every(isHttp), 'an address of the issuer that is not http'],
    [certificateAddresses(certificate).length > 0, 'no mail address'],
    [altNamesAreMailboxes(certificate), 'an alternative name that is not a mailbox'],
    [usageMatchesKey(certificate), 'key usage does not fit the key'],
  ];
  return [
    ...commonViolations(certificate),
    ...collectViolations(rules),
    ...criticalityViolations(certificate),
    ...subjectViolations(certificate, kind ?? 'mailbox'),
  ];
}

const ALLOWED_USAGES: readonly string[] = [OID.emailProtection, OID.clientAuth];

const isHttp = (url: string): boolean => /^http:\/\//.test(url);

/** §7.1.2.3 and §7.1.2.4: the allowed extensions, and whether each must be critical (null: either). */
const CRITICALITY: Readonly<Record<string, boolean | null>> = {
  [OID.keyUsage]: true,
  [OID.basicConstraints]: null,
  [OID.certificatePolicies]: false,
  [OID.crlDistributionPoints]: false,
  [OID.authorityInfoAccess]: false,
  [OID.extendedKeyUsage]: false,
  [OID.authorityKeyIdentifier]: false,
  [OID.subjectKeyIdentifier]: false,
  [OID.smimeCapabilities]: false,
};

function criticalityViolations(certificate: X509Certificate): string[] {
  const flags = readCriticalFlags(certificate);
  const hasEmptySubject = certificate.subject.rdns.length === 0;
  const expected: typeof CRITICALITY = { ...CRITICALITY, [OID.subjectAltName]: hasEmptySubject };
  const known = [...flags].filter(([type]) => Object.hasOwn(expected, type));
  return collectViolations([
    [known.length === flags.size, 'an extension that the profile does not know'],
    [
      known.every(([type, critical]) => expected[type] === null || expected[type] === critical),
      'an extension that must not be critical, or has to be',
    ],
  ]);
}

/** §7.1.2.3 e: the required and permitted usages for each key type; RFC 9881 §5 and RFC 9935 §5 for post-quantum keys. */
function usageMatchesKey({ publicKey, extensions }: X509Certificate): boolean {
  const type = publicKey?.asymmetricKeyType ?? '';
  const exchange = encryptionUsageBit(publicKey);
  const bits = [...(extensions.keyUsage ?? [])];
  const allowed: readonly KeyUsageBit[] = [
    ...(type.startsWith('ml-kem') ? [] : (['digitalSignature', 'nonRepudiation'] as const)),
    ...(/^(ed25519|ml-dsa)/.test(type) ? [] : [exchange]),
  ];
  const hasRequiredUsage = bits.includes('digitalSignature') || bits.includes(exchange);
  return hasRequiredUsage && bits.every((bit) => allowed.includes(bit));
}

function satisfiesStrictPolicy({ extensions }: X509Certificate): boolean {
  const isStrict = Object.values(MAIL_POLICIES).some(({ strict }) => extensions.policies.includes(strict));
  return !isStrict || extensions.extendedKeyUsage?.length === 1;
}

function altNamesAreMailboxes(certificate: X509Certificate): boolean {
  const names = certificate.extensions.subjectAltName;
  return (
    names.length > 0 &&
    names.length === certificateAddresses(certificate).length &&
    names.every((name) => name.kind === 'rfc822' || name.kind === 'smtp-utf8')
  );
}

/** Object identifier → critical. */
function readCriticalFlags({ der }: X509Certificate): ReadonlyMap<string, boolean> {
  const fields = readBer(der, TAG.sequence).children().sequence();
  const flags = new Map<string, boolean>();
  while (!fields.atEnd) {
    const field = fields.next();
    if (field.tag !== constructedTag(3)) continue;
    for (const { type, critical } of iterateExtensions(field.children().sequence()))
      flags.set(type, critical);
  }
  return flags;
}
