/** A certificate's permitted uses in email (RFC 8550 §4.4) and the addresses that it binds (§3, RFC 9598). */
import { addressKey, canonicalDomain, parseMailbox } from '#domain/formats/address/address.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from './certificate.ts';
import { attributeValues } from './distinguished-name.ts';
import type { KeyUsageBit } from './extensions.ts';

export type MailUsage = 'sign' | 'encrypt';

const ALLOWING_BITS: Readonly<Record<MailUsage, readonly KeyUsageBit[]>> = {
  sign: ['digitalSignature', 'nonRepudiation'], // RFC 8550 §4.4.2
  encrypt: ['keyEncipherment', 'keyAgreement'],
};

/** An absent extension forbids nothing (RFC 8550 §4.4.2, §4.4.4). */
export function allowsMailUsage(certificate: X509Certificate, usage: MailUsage): boolean {
  const { keyUsage, extendedKeyUsage } = certificate.extensions;
  if (keyUsage && !ALLOWING_BITS[usage].some((bit) => keyUsage.has(bit))) return false;
  return extendedUsageAllowsMail(extendedKeyUsage);
}

export function extendedUsageAllowsMail(extendedKeyUsage: readonly string[] | null): boolean {
  return (
    extendedKeyUsage === null ||
    extendedKeyUsage.includes(OID.emailProtection) ||
    extendedKeyUsage.includes(OID.anyExtendedKeyUsage)
  );
}

/**
 * A certificate whose key usage excludes certificate signing is not a CA (RFC 5280 §4.2.1.9). Many programs mark every
 * self-signed certificate as a CA, even a user's.
 */
export function isCa(certificate: X509Certificate): boolean {
  const { basicConstraints, keyUsage } = certificate.extensions;
  return basicConstraints?.ca === true && (keyUsage?.has('keyCertSign') ?? true);
}

/**
 * The canonical addresses that the certificate binds. Names that are not strictly valid for their field are ignored:
 * those with white space, NUL or angle brackets, non-ASCII in an IA5String, or only ASCII in an SmtpUTF8Mailbox.
 */
export function certificateAddresses(certificate: X509Certificate): string[] {
  const bound: string[] = [];
  let hasMailName = false;
  for (const name of certificate.extensions.subjectAltName) {
    if (name.kind !== 'rfc822' && name.kind !== 'smtp-utf8') continue;
    hasMailName = true;
    const address = name.kind === 'rfc822' ? rfc822Address(name.value) : smtpUtf8Address(name.value);
    if (address !== null) bound.push(address);
  }
  // RFC 8550 §3: the subject's emailAddress counts only if there is no alternative name. Name constraints apply to it
  // only then (RFC 5280 §4.2.1.10), so using it otherwise would bypass them.
  if (!hasMailName) {
    for (const value of attributeValues(certificate.subject, OID.emailAddress)) {
      const address = rfc822Address(value);
      if (address !== null) bound.push(address);
    }
  }
  return [...new Set(bound)];
}

export function bindsAddress(certificate: X509Certificate, canonicalAddress: string): boolean {
  const expected = addressKey(canonicalAddress);
  return certificateAddresses(certificate).some((address) => addressKey(address) === expected);
}

function rfc822Address(value: string): string | null {
  return /^[\x21-\x7e]+$/.test(value) ? parseCanonicalAddress(value) : null;
}

/** RFC 9598 §3: UTF-8, with at least one non-ASCII character in the local part. */
function smtpUtf8Address(value: string): string | null {
  const local = value.slice(0, value.lastIndexOf('@'));
  return /[^\x00-\x7f]/.test(local) ? parseCanonicalAddress(value) : null;
}

function parseCanonicalAddress(value: string): string | null {
  const parsed = parseMailbox(value);
  if (!parsed.ok) return null;
  const { text, local } = parsed.address;
  // The local part must already be canonical; only the domain may differ in case.
  return value.startsWith(`${local}@`) ? text : null;
}

/**
 * The canonical mail domains that a domain (gateway) certificate covers: through the addresses of RFC 3183, or through
 * host names if the certificate is explicitly for email. A web server certificate also names a domain, but has no
 * authority over its mail. Subdomains and wildcards do not count.
 */
export function certificateDomains(certificate: X509Certificate): string[] {
  const { extendedKeyUsage, subjectAltName } = certificate.extensions;
  const byAddress = certificateAddresses(certificate).map(parseDomainKeysAddress);
  const isForMail = extendedKeyUsage?.includes(OID.emailProtection) === true;
  const byHost = isForMail
    ? subjectAltName.map((name) => (name.kind === 'dns' ? canonicalDomain(name.value) : null))
    : [];
  return [...new Set([...byAddress, ...byHost].filter((domain) => domain !== null))];
}
