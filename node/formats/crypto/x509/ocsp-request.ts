/** Writes OCSP requests for one certificate and parses untrusted ones (RFC 6960 §4.1). */

import { createHash } from 'node:crypto';
import { algorithm, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  type DerNode,
  encodeDer,
  explicit,
  octetString,
  oid,
  sequence,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { extractKeyBits, withX509Errors, type X509Certificate } from './certificate.ts';
import { iterateExtensions } from './extensions.ts';
import { malformed } from './x509-error.ts';

const NONCE_BYTES_MAX = 128; // RFC 9654 §2.1
const REQUESTS_MAX = 20; // A chain has about five; no legitimate client needs more.

export interface OcspRequest {
  readonly ids: readonly CertificateId[];
  readonly nonce: Uint8Array | null;
}

export function writeOcspRequest(id: CertificateId, nonce: Uint8Array | null): Buffer {
  const requests = sequence(sequence(writeCertificateId(id)));
  if (nonce === null) return encodeDer(sequence(sequence(requests)));
  const extensions = sequence(sequence(oid(OID.ocspNonce), octetString(encodeDer(octetString(nonce)))));
  return encodeDer(sequence(sequence(requests, explicit(2, extensions))));
}

/** Throws X509Error. A signature on the request is ignored. */
export function readOcspRequest(der: Uint8Array): OcspRequest {
  return withX509Errors('OCSP request', () => {
    const outer = readBer(der, TAG.sequence).children();
    const fields = outer.sequence();
    outer.optionalContext(0);
    outer.finish();
    if ((fields.optionalContext(0)?.children().number() ?? 0) !== 0) throw malformed('another version');
    fields.optionalContext(1);
    const list = fields.sequence();
    const extensions = fields.optionalContext(2)?.children().sequence();
    fields.finish();
    const ids: CertificateId[] = [];
    while (!list.atEnd) {
      const request = list.sequence();
      ids.push(readCertificateId(request));
      rejectCritical(request.optionalContext(0)?.children().sequence());
      if (ids.length > REQUESTS_MAX) throw malformed('too many certificates');
    }
    if (ids.length === 0) throw malformed('no certificate in the request');
    return { ids, nonce: extensions ? readNonce(extensions) : null };
  });
}

function rejectCritical(extensions: BerCursor | undefined): void {
  if (!extensions) return;
  for (const { type, critical } of iterateExtensions(extensions))
    if (critical) throw malformed(`extension ${type}`);
}

function readNonce(extensions: BerCursor): Uint8Array | null {
  let nonce: Uint8Array | null = null;
  for (const { type, critical, value } of iterateExtensions(extensions)) {
    if (type === OID.ocspNonce) {
      nonce = readBer(value, TAG.octetString).octets();
      if (nonce.length === 0 || nonce.length > NONCE_BYTES_MAX) throw malformed('a nonce'); // RFC 9654 §2.1
    } else if (critical) throw malformed(`extension ${type}`);
  }
  return nonce;
}

// OCSP identifies a certificate (RFC 6960 §4.1.1, CertID) by hashes of its issuer's name and key, and its serial number.

const HASHES = { [OID.sha1]: 'sha1', [OID.sha256]: 'sha256', [OID.sha384]: 'sha384', [OID.sha512]: 'sha512' };
type IdHash = 'sha1' | 'sha256' | 'sha384' | 'sha512';

export interface CertificateId {
  readonly hash: IdHash;
  readonly issuerName: Uint8Array;
  readonly issuerKey: Uint8Array;
  /** INTEGER content octets. */
  readonly serial: Uint8Array;
}

/** Defaults to SHA-1, which every responder supports (RFC 5019 §2.1.1). The hash is only an identifier. */
export function createCertificateId(
  certificate: Pick<X509Certificate, 'issuer' | 'serialOctets'>,
  issuer: X509Certificate,
  hash: IdHash = 'sha1',
): CertificateId {
  const digest = (octets: Uint8Array): Buffer => createHash(hash).update(octets).digest();
  const issuerKey = digest(extractKeyBits(issuer.spki));
  return { hash, issuerName: digest(certificate.issuer.der), issuerKey, serial: certificate.serialOctets };
}

export function writeCertificateId({ hash, issuerName, issuerKey, serial }: CertificateId): DerNode {
  const type = Object.keys(HASHES).find((oid) => HASHES[oid as keyof typeof HASHES] === hash) as string;
  return sequence(
    algorithm(type, 'null'),
    octetString(issuerName),
    octetString(issuerKey),
    tlv(TAG.integer, serial), // Copied unchanged from the certificate, since it is compared octet by octet.
  );
}

export function readCertificateId(cursor: BerCursor): CertificateId {
  const fields = cursor.sequence();
  const { oid } = readAlgorithm(fields);
  const hash = Object.hasOwn(HASHES, oid) ? (HASHES[oid as keyof typeof HASHES] as IdHash) : null;
  if (hash === null) throw malformed(`a certificate named by the hash ${oid}`);
  const issuerName = fields.octets();
  const issuerKey = fields.octets();
  const serial = fields.next(TAG.integer).content;
  fields.finish();
  return { hash, issuerName, issuerKey, serial };
}

export function isSameId(a: CertificateId, b: CertificateId): boolean {
  const equals = (x: Uint8Array, y: Uint8Array): boolean => Buffer.compare(x, y) === 0;
  return (
    a.hash === b.hash &&
    equals(a.issuerName, b.issuerName) &&
    equals(a.issuerKey, b.issuerKey) &&
    equals(a.serial, b.serial)
  );
}
