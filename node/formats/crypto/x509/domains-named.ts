/**
 * The mail domains that a certificate is of as a whole, as that of a gateway: by the names of RFC 3183, or as a host name in a
 * certificate that is for mail by its own word. That of a web server names a domain, too, and says nothing of its mail.
 */
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { domainOfKeys } from '#domain/users/domain-keys.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from './certificate.ts';
import { addressesOf } from './mail-usage.ts';

/** Canonical. A domain below one of these is none of them, and a wildcard names none. */
export function domainsNamed(certificate: X509Certificate): string[] {
  const { extendedKeyUsage, subjectAltName } = certificate.extensions;
  const byAddress = addressesOf(certificate).map(domainOfKeys);
  const isForMail = extendedKeyUsage?.includes(OID.emailProtection) === true;
  const byHost = isForMail
    ? subjectAltName.map((name) => (name.kind === 'dns' ? canonicalDomain(name.value) : null))
    : [];
  return [...new Set([...byAddress, ...byHost].filter((domain) => domain !== null))];
}
