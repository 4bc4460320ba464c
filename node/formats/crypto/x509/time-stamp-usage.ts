/**
 * Whether a certificate is one of an authority that makes time stamps (RFC 3161 §2.3): for that, and for nothing else.
 */
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from './certificate.ts';

export function allowsTimeStamps({ extensions }: X509Certificate): boolean {
  const { keyUsage, extendedKeyUsage, extendedKeyUsageCritical } = extensions;
  const signsOnly = [...(keyUsage ?? [])].every(
    (bit) => bit === 'digitalSignature' || bit === 'nonRepudiation',
  );
  const [only, ...others] = extendedKeyUsage ?? [];
  return signsOnly && extendedKeyUsageCritical && only === OID.timeStamping && others.length === 0;
}

/** Of a CA above it: one that is confined to other purposes does not issue for this one. */
export function extendedUsageAllowsTimeStamps(extendedKeyUsage: readonly string[] | null): boolean {
  return (
    extendedKeyUsage === null ||
    extendedKeyUsage.includes(OID.timeStamping) ||
    extendedKeyUsage.includes(OID.anyExtendedKeyUsage)
  );
}
