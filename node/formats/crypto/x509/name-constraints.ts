/**
 * Checks a certificate's names against a CA's name constraints (RFC 5280 §4.2.1.10).
 *
 * Email, DNS, URI, IP and directory names are supported. A constraint on any other form rejects all names of that form.
 */
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from './certificate.ts';
import { attributeValues, type DistinguishedName } from './distinguished-name.ts';
import type { NameConstraints } from './extensions.ts';
import type { GeneralName } from './general-name.ts';

/** Comparing every name with every constraint is quadratic. Real paths need a few hundred; OpenSSL allows 2^20. */
const COMPARISONS_MAX = 100_000;

export function namesArePermitted(certificate: X509Certificate, constraints: NameConstraints): boolean {
  const names = collectNames(certificate);
  const { permitted, excluded, hasDistances } = constraints;
  if (hasDistances) return false;
  if (names.length * (permitted.length + excluded.length) > COMPARISONS_MAX) return false;
  return names.every((name) => {
    if (excluded.some((base) => isSameForm(name, base) && matchSubtree(name, base) !== 'no')) return false;
    const bases = permitted.filter((base) => isSameForm(name, base));
    return bases.length === 0 || bases.some((base) => matchSubtree(name, base) === 'yes');
  });
}

/** All of the certificate's names. The subject's emailAddress counts if there is no other email name. */
function collectNames(certificate: X509Certificate): GeneralName[] {
  const names: GeneralName[] = [...certificate.extensions.subjectAltName];
  if (certificate.subject.rdns.length > 0) names.push({ kind: 'directory', name: certificate.subject });
  if (!names.some((name) => name.kind === 'rfc822' || name.kind === 'smtp-utf8')) {
    for (const value of attributeValues(certificate.subject, OID.emailAddress)) {
      names.push({ kind: 'rfc822', value });
    }
  }
  return names;
}

/** RFC 9598 §6: constraints of rfc822Name govern SmtpUTF8Mailbox too. */
function isSameForm(name: GeneralName, base: GeneralName): boolean {
  if (name.kind === 'smtp-utf8') return base.kind === 'rfc822' || base.kind === 'smtp-utf8';
  if (name.kind === 'other' && base.kind === 'other') return name.value === base.value;
  return name.kind === base.kind;
}

type SubtreeMatch = 'yes' | 'no' | 'unknown';

function matchSubtree(name: GeneralName, base: GeneralName): SubtreeMatch {
  switch (name.kind) {
    case 'rfc822':
    case 'smtp-utf8':
      return 'value' in base ? matchMailbox(name.value, base.value) : 'unknown';
    case 'dns':
      return base.kind === 'dns' ? toMatch(isDnsNameWithin(name.value, base.value)) : 'unknown';
    case 'uri':
      return base.kind === 'uri' ? matchUri(name.value, base.value) : 'unknown';
    case 'ip':
      return base.kind === 'ip' ? matchIp(name.octets, base.octets) : 'unknown';
    case 'directory':
      return base.kind === 'directory' ? toMatch(isDirectoryWithin(name.name, base.name)) : 'unknown';
    case 'other':
      return 'unknown';
  }
}

const toMatch = (within: boolean): SubtreeMatch => (within ? 'yes' : 'no');

/**
 * `base` is a mailbox, an exact host (`example.org`) or a domain (`.example.org`, matching its subdomains). Hosts are
 * compared as A-labels, as in mail-usage.ts.
 */
function matchMailbox(mailbox: string, base: string): SubtreeMatch {
  const atIndex = mailbox.lastIndexOf('@');
  const host = canonicalDomain(mailbox.slice(atIndex + 1));
  if (atIndex < 1 || base === '' || host === null) return 'unknown';
  const baseAtIndex = base.lastIndexOf('@');
  if (baseAtIndex < 0) return toMatch(isHostWithin(host, base));
  if (host !== canonicalDomain(base.slice(baseAtIndex + 1))) return 'no';
  const local = mailbox.slice(0, atIndex);
  const baseLocal = base.slice(0, baseAtIndex);
  if (local === baseLocal) return 'yes';
  // These differ under RFC 5280 §7.5 but are the same mailbox in practice, so they are neither permitted nor clear of
  // an exclusion.
  return local.toLowerCase() === baseLocal.toLowerCase() ? 'unknown' : 'no';
}

function isHostWithin(host: string, base: string): boolean {
  const expected = base.toLowerCase();
  return expected.startsWith('.')
    ? host.endsWith(expected) && host.length > expected.length
    : host === expected;
}

/** Matches the name and its subdomains. A leading period is tolerated, as in other implementations. */
function isDnsNameWithin(dnsName: string, base: string): boolean {
  const name = dnsName.toLowerCase();
  const expected = base.toLowerCase();
  if (expected === '') return true;
  return expected.startsWith('.')
    ? name.endsWith(expected)
    : name === expected || name.endsWith(`.${expected}`);
}

/** Where URIs are constrained, one without a domain name as its host is rejected (RFC 5280 §4.2.1.10). */
function matchUri(uri: string, base: string): SubtreeMatch {
  const host = /^[a-z][a-z0-9+.-]*:\/\/(?:[^/?#@]*@)?([^/?#:@[\]]+)(?::\d*)?(?:[/?#]|$)/i.exec(uri)?.[1];
  const domain = host === undefined ? null : canonicalDomain(host);
  return domain === null ? 'unknown' : toMatch(isHostWithin(domain, base));
}

/** Base: address and mask. */
function matchIp(address: Uint8Array, base: Uint8Array): SubtreeMatch {
  if (base.length !== 8 && base.length !== 32) return 'unknown';
  const half = base.length / 2;
  if (address.length !== half) return address.length === 4 || address.length === 16 ? 'no' : 'unknown';
  return toMatch(address.every((octet, i) => (octet & base[half + i]!) === (base[i]! & base[half + i]!)));
}

/** The base is a prefix of the name, relative name by relative name. */
function isDirectoryWithin(name: DistinguishedName, base: DistinguishedName): boolean {
  return base.keys.every((key, i) => name.keys[i] === key);
}
