/**
 * Building blocks for all certificates issued here: content, validity and serial number. Each certificate is checked
 * against its profile before signing and verified afterwards.
 */

import { createHash, type KeyObject, randomBytes } from 'node:crypto';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  bitString,
  boolean,
  type Der,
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
import { readCertificate, type X509Certificate } from './certificate.ts';
import { KEY_USAGE, type KeyUsageBit } from './extensions.ts';
import { writeSignatureAlgorithm } from './signature-algorithm.ts';
import { X509Error } from './x509-error.ts';

const SERIAL_BYTES = 16; // 127 random bits; S/MIME BR §7.1 asks for 64.
export const BACKDATE_MS = 3_600_000; // A partner's clock may be behind ours.

/** Catches a wrong key or a faulty signing device before a partner does. */
export function verified(certificate: X509Certificate, issuer: X509Certificate): X509Certificate {
  if (certificate.isSignedBy(issuer)) return certificate;
  throw new X509Error('profile-violation', "the signature does not verify with the CA's key");
}

interface Validity {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** In whole seconds. The end is inclusive, so it is one second short of the requested days. */
export function validityFrom(atMs: number, days: number, endMs: number): Validity {
  const notBeforeMs = Math.floor((atMs - BACKDATE_MS) / 1_000) * 1_000;
  return { notBeforeMs, notAfterMs: Math.min(notBeforeMs + days * DAY_MS - 1_000, endMs) };
}

export function certificateContent(parts: {
  readonly issuer: Der;
  readonly subject: Der;
  readonly validity: Validity;
  readonly publicKey: Uint8Array;
  readonly extensions: readonly DerNode[];
  readonly scheme: SignatureScheme;
}): Uint8Array {
  const { issuer, subject, validity, publicKey, extensions, scheme } = parts;
  return encodeDer(
    sequence(
      explicit(0, integer(2)), // v3
      integer(randomSerial()),
      writeSignatureAlgorithm(scheme),
      issuer,
      sequence(time(validity.notBeforeMs), time(validity.notAfterMs)),
      subject,
      publicKey,
      explicit(3, sequence(...extensions)),
    ),
  );
}

/** Positive, and of full length: the first octet lies between 0x40 and 0x7f. */
function randomSerial(): Uint8Array {
  const serial = randomBytes(SERIAL_BYTES);
  serial[0] = (serial[0]! & 0x3f) | 0x40;
  return serial;
}

/**
 * Issues a certificate below `issuer`: with both key identifiers, and no longer than the issuer is valid. `findViolations` sees the
 * finished content before it is signed.
 *
 * Rejects with X509Error `profile-violation`.
 */
export async function issueBelow(
  issuer: X509Certificate,
  parts: {
    readonly subject: DerNode;
    /** SubjectPublicKeyInfo, DER. */
    readonly publicKey: Uint8Array;
    readonly validityDays: number;
    readonly atMs: number;
    readonly extensions: readonly DerNode[];
  },
  sign: Signer,
  findViolations: (draft: X509Certificate) => string[],
): Promise<X509Certificate> {
  const { subject, publicKey, validityDays, atMs } = parts;
  const authorityKeyId = issuer.extensions.subjectKeyId;
  if (!authorityKeyId) throw new X509Error('profile-violation', 'the CA has no key identifier');
  const scheme = schemeFor(issuer);
  const extensions = [
    extension(OID.authorityKeyIdentifier, sequence(implicit(0, octetString(authorityKeyId)))),
    extension(OID.subjectKeyIdentifier, octetString(keyIdentifier(publicKey))),
    ...parts.extensions,
  ];
  const validity = validityFrom(atMs, validityDays, issuer.notAfterMs);
  const tbs = certificateContent({
    issuer: issuer.subject.der,
    subject,
    validity,
    publicKey,
    extensions,
    scheme,
  });
  return verified(await signChecked(tbs, scheme, sign, findViolations), issuer);
}

export async function signChecked(
  tbs: Uint8Array,
  scheme: SignatureScheme,
  sign: Signer,
  findViolations: (draft: X509Certificate) => string[],
): Promise<X509Certificate> {
  const assemble = (signature: Uint8Array): X509Certificate =>
    readCertificate(encodeDer(sequence(tbs, writeSignatureAlgorithm(scheme), bitString(signature))));
  const violations = findViolations(assemble(new Uint8Array(1)));
  if (violations.length > 0) throw new X509Error('profile-violation', violations.join('; '));
  return assemble(await sign(scheme, tbs));
}

export function extension(type: string, value: DerNode, critical?: 'critical'): DerNode {
  const octets = octetString(encodeDer(value));
  return critical ? sequence(oid(type), boolean(true), octets) : sequence(oid(type), octets);
}

export const usageBits = (...bits: readonly KeyUsageBit[]): DerNode =>
  namedBits(...bits.map((bit) => KEY_USAGE.indexOf(bit)));

/** RFC 7093 §2 method 1: the leftmost 160 bits of SHA-256 of the key bits. */
export function keyIdentifier(publicKey: Uint8Array): Uint8Array {
  const fields = readBer(publicKey).children();
  fields.next();
  return createHash('sha256').update(fields.bits().bytes).digest().subarray(0, 20);
}

/** The URLs of the issuer's certificate and OCSP responder (RFC 5280 §4.2.2.1). The extension is omitted if there are none. */
export function issuerAccess({
  issuerUrl,
  ocspUrl,
}: {
  readonly issuerUrl?: string | undefined;
  readonly ocspUrl?: string | undefined;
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

export function schemeFor(issuer: X509Certificate): SignatureScheme {
  return schemeForKey(issuer.publicKey);
}

export function schemeForKey(key: KeyObject | null): SignatureScheme {
  const curve = key?.asymmetricKeyDetails?.namedCurve;
  if (key?.asymmetricKeyType === 'rsa') return { scheme: 'rsa-pkcs1', hash: 'sha256' };
  if (key?.asymmetricKeyType === 'ed25519') return { scheme: 'ed25519' };
  if (curve !== undefined && curve in ECDSA_HASH) {
    return { scheme: 'ecdsa', hash: ECDSA_HASH[curve as keyof typeof ECDSA_HASH] };
  }
  throw new X509Error('profile-violation', 'this type of CA key cannot sign certificates');
}
