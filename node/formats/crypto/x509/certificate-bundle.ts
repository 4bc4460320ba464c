/** Reads any number of certificates, on their own or in P7B files, with a result for each entry. */

import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { readCertificate, withX509Errors, type X509Certificate } from './certificate.ts';
import { tryParse, X509Error } from './x509-error.ts';

const ENTRIES_MAX = 10_000; // A national CA bundle has a few hundred.

export type BundleEntry =
  | { readonly ok: true; readonly certificate: X509Certificate }
  /** `entry` is the 1-based position in the file. */
  | { readonly ok: false; readonly entry: number; readonly reason: string };

/** `ders`: certificates and P7B files. A bad entry among good ones is only reported. */
export function readCertificateBundle(ders: readonly Uint8Array[]): BundleEntry[] {
  const entries = ders.flatMap((der): readonly (Uint8Array | X509Error)[] => {
    const found = tryParse(() => splitEntries(der));
    return found instanceof X509Error ? [found] : found;
  });
  if (entries.length > ENTRIES_MAX) throw new X509Error('too-large', 'too many certificates');
  return entries.map((der, index) => {
    const certificate = der instanceof X509Error ? der : tryParse(() => readCertificate(der));
    if (!(certificate instanceof X509Error)) return { ok: true, certificate };
    return { ok: false, entry: index + 1, reason: certificate.message };
  });
}

/** Skips unreadable entries. */
export const parseReadableCertificates = (ders: readonly Uint8Array[]): X509Certificate[] =>
  readCertificateBundle(ders).flatMap((entry) => (entry.ok ? [entry.certificate] : []));

/** A certificate begins with a SEQUENCE, a P7B with the object identifier of SignedData. */
function splitEntries(octets: Uint8Array): Uint8Array[] {
  const first = withX509Errors('file', () => readBer(octets, TAG.sequence).children().peek);
  return first === TAG.oid ? readP7bEntries(octets) : [octets];
}

/** RFC 5652 §5.1: the certificates of a SignedData, signers or not. */
function readP7bEntries(octets: Uint8Array): Uint8Array[] {
  return withX509Errors('P7B', () => {
    const contentInfo = readBer(octets, TAG.sequence).children();
    if (contentInfo.oid() !== OID.signedData) throw new X509Error('malformed', 'P7B without certificates');
    const signedData = contentInfo.next().children().sequence();
    signedData.next(TAG.integer); // Version
    signedData.next(TAG.set); // Digest algorithms
    signedData.next(TAG.sequence); // Encapsulated content
    const certificates = signedData.optionalContext(0)?.children();
    const found: Uint8Array[] = [];
    while (certificates && !certificates.atEnd) {
      const entry = certificates.next();
      if (entry.tag === TAG.sequence) found.push(entry.raw); // Other kinds (attribute certificates) are ignored.
    }
    return found;
  });
}
