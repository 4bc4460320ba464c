/**
 * Questions to OCSP responders (RFC 6960 §4.1): written for one certificate, read as strangers send them.
 */
import { type BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { encodeDer, explicit, octetString, oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { reading } from './certificate.ts';
import { extensionsIn } from './extensions.ts';
import { type CertificateId, readCertificateId, writeCertificateId } from './ocsp-certificate-id.ts';
import { malformed } from './x509-error.ts';

const NONCE_BYTES_MAX = 128; // RFC 9654 §2.1
const QUESTIONS_MAX = 20; // A chain has five; more in one request is no client of ours.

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

/** Throws X509Error. A signature on it is not asked for, and not looked at. */
export function readOcspRequest(der: Uint8Array): OcspRequest {
  return reading('OCSP request', () => {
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
      refuseCritical(request.optionalContext(0)?.children().sequence());
      if (ids.length > QUESTIONS_MAX) throw malformed('too many certificates');
    }
    if (ids.length === 0) throw malformed('a question about nothing');
    return { ids, nonce: extensions ? readNonce(extensions) : null };
  });
}

function refuseCritical(extensions: BerCursor | undefined): void {
  if (!extensions) return;
  for (const { type, critical } of extensionsIn(extensions))
    if (critical) throw malformed(`extension ${type}`);
}

function readNonce(extensions: BerCursor): Uint8Array | null {
  let nonce: Uint8Array | null = null;
  for (const { type, critical, value } of extensionsIn(extensions)) {
    if (type === OID.ocspNonce) {
      nonce = readBer(value, TAG.octetString).octets();
      if (nonce.length === 0 || nonce.length > NONCE_BYTES_MAX) throw malformed('a nonce'); // RFC 9654 §2.1
    } else if (critical) throw malformed(`extension ${type}`);
  }
  return nonce;
}
