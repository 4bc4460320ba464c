/**
 * Identifiers of a certificate in CMS: issuer and serial number, or subject key identifier (RFC 5652 §5.3, §6.2.1).
 */
import { createHash } from 'node:crypto';
import type { BerCursor, BerElement } from '#node/formats/crypto/asn1/ber-reader.ts';
import { type DerNode, sequence, tlv } from '#node/formats/crypto/asn1/der-writer.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { extractKeyBits, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { keyIdentifier } from '#node/formats/crypto/x509/certificate-content.ts';

export type CertificateIdentifier =
  | { readonly form: 'issuer-and-serial'; readonly issuer: Uint8Array; readonly serial: Uint8Array }
  | { readonly form: 'subject-key-id'; readonly keyId: Uint8Array };

export function issuerAndSerial(certificate: X509Certificate): DerNode {
  return sequence(certificate.issuer.der, tlv(TAG.integer, certificate.serialOctets));
}

export function readIssuerAndSerial(fields: BerCursor): CertificateIdentifier {
  const issuer = fields.next(TAG.sequence).raw;
  const serial = fields.next(TAG.integer).content;
  return { form: 'issuer-and-serial', issuer, serial };
}

/** SignerIdentifier, RecipientIdentifier: the sequence, or [0] SubjectKeyIdentifier. */
export function readCertificateIdentifier(element: BerElement): CertificateIdentifier {
  if (element.isContext(0)) return { form: 'subject-key-id', keyId: element.octets() };
  return readIssuerAndSerial(element.children());
}

const keyIds = new WeakMap<X509Certificate, readonly Uint8Array[]>();

/**
 * The subject key identifier, and those that senders compute when a certificate has none: SHA-1 of the whole
 * SubjectPublicKeyInfo (Outlook 2010), SHA-1 of the key bits (RFC 5280 §4.2.1.2), and the SHA-256 form of RFC 7093 §2.
 */
export function candidateKeyIds(certificate: X509Certificate): readonly Uint8Array[] {
  const cached = keyIds.get(certificate);
  if (cached) return cached;
  const { spki, extensions } = certificate;
  const declared = extensions.subjectKeyId ? [extensions.subjectKeyId] : [];
  const computed = [spki, extractKeyBits(spki)].map((octets) => createHash('sha1').update(octets).digest());
  const candidates = [...declared, ...computed, keyIdentifier(spki)];
  keyIds.set(certificate, candidates);
  return candidates;
}

/** Whether a recipient entry is for the key of this certificate. */
export function isRecipient(certificate: X509Certificate, identifier: CertificateIdentifier): boolean {
  if (identifier.form === 'issuer-and-serial') return matchesIdentifier(certificate, identifier);
  return candidateKeyIds(certificate).some((keyId) => Buffer.compare(keyId, identifier.keyId) === 0);
}

/** Compared octet by octet: the sender copied both from the certificate. */
export function matchesIdentifier(certificate: X509Certificate, identifier: CertificateIdentifier): boolean {
  if (identifier.form === 'subject-key-id') {
    const subjectKeyId = certificate.extensions.subjectKeyId;
    return subjectKeyId !== null && Buffer.compare(subjectKeyId, identifier.keyId) === 0;
  }
  return (
    Buffer.compare(certificate.serialOctets, identifier.serial) === 0 &&
    Buffer.compare(certificate.issuer.der, identifier.issuer) === 0
  );
}
