/**
 * Building blocks for all certificates issued here: content, validity and serial number. Each certificate is checked
 * against its profile before signing and verified afterwards.
 */

import { createHash, createPublicKey, type KeyObject, randomBytes } from 'node:crypto';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  bitString,
  boolean,
  type DerNode,
  encodeDer,
  explicit,
  ia5String,
  implicit,
  integer,
  namedBits,
  octetString,
  oid,
  sequence,
  time,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { SignatureScheme, Signer } from '../key-operations/port.ts';
import { extractKeyBits, readCertificate, type X509Certificate } from './certificate.ts';
import { KEY_USAGE, type KeyUsageBit } from './extensions.ts';
import { writeSignatureAlgorithm } from './signature-algorithm.ts';
import { X509Error } from './x509-error.ts';

const SERIAL_BYTES = 16; // 127 random bits; S/MIME BR §7.1 asks for 64.
export const BACKDATE_MS = HOUR_MS; // A partner's clock may be behind ours.

/** The parameters common to all certificates. */
export interface KeyToCertify {
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  readonly validityDays: number;
  readonly atMs: number;
}

interface CertificateContent extends KeyToCertify {
  readonly subject: DerNode;
  readonly extensions: readonly DerNode[];
}

/** Checks the finished content against a profile before it is signed. */
type FindViolations = (unsigned: X509Certificate) => string[];

/**
 * Issues a certificate signed by `issuer`: with both key identifiers, and no longer than the issuer is valid.
 *
 * Rejects with X509Error `profile-violation`.
 */
export async function issueSignedBy(
  issuer: X509Certificate,
  content: CertificateContent,
  sign: Signer,
  findViolations: FindViolations,
): Promise<X509Certificate> {
  const authorityKeyId = issuer.extensions.subjectKeyId;
  if (!authorityKeyId) throw new X509Error('profile-violation', 'the CA has no key identifier');
  const extensions = [
    extension(OID.authorityKeyIdentifier, sequence(implicit(0, octetString(authorityKeyId)))),
    extension(OID.subjectKeyIdentifier, octetString(keyIdentifier(content.publicKey))),
    ...content.extensions,
  ];
  return issue(issuer, { ...content, extensions }, sign, findViolations);
}

/** Issues a root certificate. Rejects with X509Error `profile-violation`. */
export async function issueSelfSigned(
  content: Omit<CertificateContent, 'extensions'>,
  basicConstraints: DerNode,
  sign: Signer,
  findViolations: FindViolations,
): Promise<X509Certificate> {
  const extensions = [
    extension(OID.basicConstraints, basicConstraints, 'critical'),
    extension(OID.keyUsage, usageBits('keyCertSign', 'cRLSign'), 'critical'),
    extension(OID.subjectKeyIdentifier, octetString(keyIdentifier(content.publicKey))),
  ];
  return issue(null, { ...content, extensions }, sign, findViolations);
}

/** `issuer` is null for a self-signed certificate. */
async function issue(
  issuer: X509Certificate | null,
  { subject, publicKey, validityDays, atMs, extensions }: CertificateContent,
  sign: Signer,
  findViolations: FindViolations,
): Promise<X509Certificate> {
  const scheme = issuer ? schemeForIssuer(issuer) : schemeForSpki(publicKey);
  // In whole seconds. The end is inclusive, so it is one second short of the requested days.
  const notBeforeMs = Math.floor((atMs - BACKDATE_MS) / 1_000) * 1_000;
  const notAfterMs = Math.min(notBeforeMs + validityDays * DAY_MS - 1_000, issuer?.notAfterMs ?? Infinity);
  const tbs = encodeDer(
    sequence(
      explicit(0, integer(2)), // v3
      integer(randomSerial()),
      writeSignatureAlgorithm(scheme),
      issuer?.subject.der ?? subject,
      sequence(time(notBeforeMs), time(notAfterMs)),
      subject,
      publicKey,
      explicit(3, sequence(...extensions)),
    ),
  );
  const assemble = (signature: Uint8Array): X509Certificate =>
    readCertificate(encodeDer(sequence(tbs, writeSignatureAlgorithm(scheme), bitString(signature))));
  const violations = findViolations(assemble(new Uint8Array(1)));
  if (violations.length > 0) throw new X509Error('profile-violation', violations.join('; '));
  const certificate = assemble(await sign(scheme, tbs));
  // Catches a wrong key or a faulty signing device before a partner does.
  if (certificate.isSignedBy(issuer ?? certificate)) return certificate;
  throw new X509Error('profile-violation', "the signature does not verify with the CA's key");
}

/** The serial number is positive and of full length, because its first octet is between 0x40 and 0x7f. */
function randomSerial(): Uint8Array {
  const serial = randomBytes(SERIAL_BYTES);
  serial[0] = (serial[0]! & 0x3f) | 0x40;
  return serial;
}

export function extension(type: string, value: DerNode, critical?: 'critical'): DerNode {
  const octets = octetString(encodeDer(value));
  return critical ? sequence(oid(type), boolean(true), octets) : sequence(oid(type), octets);
}

export const usageBits = (...bits: readonly KeyUsageBit[]): DerNode =>
  namedBits(...bits.map((bit) => KEY_USAGE.indexOf(bit)));

/** RFC 7093 §2 method 1: the leftmost 160 bits of SHA-256 of the key bits. */
export function keyIdentifier(publicKey: Uint8Array): Uint8Array {
  return createHash('sha256').update(extractKeyBits(publicKey)).digest().subarray(0, 20);
}

/** The URLs of the issuer's certificate and OCSP responder (RFC 5280 §4.2.2.1). The extension is omitted if there are none. */
export function authorityInfoAccess({
  issuerUrl,
  ocspUrl,
}: {
  issuerUrl?: string;
  ocspUrl?: string;
}): DerNode[] {
  const accessDescription = (method: string, url: string | undefined): DerNode[] =>
    url === undefined ? [] : [sequence(oid(method), implicit(6, ia5String(url)))];
  const descriptions = [
    ...accessDescription(OID.ocsp, ocspUrl),
    ...accessDescription(OID.caIssuers, issuerUrl),
  ];
  return descriptions.length === 0 ? [] : [extension(OID.authorityInfoAccess, sequence(...descriptions))];
}

/** RFC 5280 §4.2.1.13: DistributionPoint [0] → fullName [0] → URI [6]. */
export function distributionPoint(url: string): DerNode {
  return sequence(explicit(0, explicit(0, implicit(6, ia5String(url)))));
}

// A CA's signature scheme depends on its key (CA/Browser Forum S/MIME BR §7.1.3.2).

const ECDSA_HASH = { prime256v1: 'sha256', secp384r1: 'sha384', secp521r1: 'sha512' } as const;

export function schemeForIssuer(issuer: X509Certificate): SignatureScheme {
  return schemeForKey(issuer.publicKey);
}

export const schemeForSpki = (spki: Uint8Array): SignatureScheme =>
  schemeForKey(createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' }));

function schemeForKey(key: KeyObject | null): SignatureScheme {
  const curve = key?.asymmetricKeyDetails?.namedCurve;
  if (key?.asymmetricKeyType === 'rsa') return { scheme: 'rsa-pkcs1', hash: 'sha256' };
  if (key?.asymmetricKeyType === 'ed25519') return { scheme: 'ed25519' };
  if (curve !== undefined && curve in ECDSA_HASH) {
    return { scheme: 'ecdsa', hash: ECDSA_HASH[curve as keyof typeof ECDSA_HASH] };
  }
  throw new X509Error('profile-violation', 'this type of CA key cannot sign certificates');
}
