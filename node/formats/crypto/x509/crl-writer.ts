/** Issues our CAs' CRLs (RFC 5280 §5, version 2) with a CRL number, an authority key identifier and a reason for each entry. */

import type { RevokedSerial } from '#domain/pki/certificates/certificate-authority.ts';
import {
  bitString,
  type DerNode,
  encodeDer,
  enumerated,
  explicit,
  implicit,
  integer,
  octetString,
  sequence,
  sequenceOf,
  time,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Signer } from '../key-operations/port.ts';
import type { X509Certificate } from './certificate.ts';
import { extension, schemeForIssuer } from './certificate-content.ts';
import { readCrl } from './crl.ts';
import { reasonToCode } from './revocation.ts';
import { writeSignatureAlgorithm } from './signature-algorithm.ts';
import { X509Error } from './x509-error.ts';

export interface CrlRequest {
  readonly issuer: X509Certificate;
  readonly entries: readonly RevokedSerial[];
  /** The CRL number, which increases with each CRL. */
  readonly number: number;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
}

export async function issueCrl(request: CrlRequest, sign: Signer): Promise<Uint8Array> {
  const signature = await sign(schemeForIssuer(request.issuer), encodeTbsCertList(request));
  const der = assembleCrl(request, signature);
  if (!readCrl(der).isSignedBy(request.issuer)) {
    throw new X509Error('profile-violation', "the signature does not verify with the CA's key");
  }
  return der;
}

/** Rebuilds a signed CRL from the event log, so the encoding of a given request must never change. */
export function assembleCrl(request: CrlRequest, signature: Uint8Array): Uint8Array {
  const algorithm = writeSignatureAlgorithm(schemeForIssuer(request.issuer));
  return encodeDer(sequence(encodeTbsCertList(request), algorithm, bitString(signature)));
}

function encodeTbsCertList({ issuer, entries, number, thisUpdateMs, nextUpdateMs }: CrlRequest): Uint8Array {
  const keyId = issuer.extensions.subjectKeyId;
  if (!keyId) throw new X509Error('profile-violation', 'the CA has no key identifier');
  const extensions = [
    extension(OID.authorityKeyIdentifier, sequence(implicit(0, octetString(keyId)))),
    extension(OID.crlNumber, integer(number)),
  ];
  return encodeDer(
    sequence(
      integer(1), // v2
      writeSignatureAlgorithm(schemeForIssuer(issuer)),
      issuer.subject.der,
      time(thisUpdateMs),
      time(nextUpdateMs),
      ...(entries.length > 0 ? [sequenceOf(entries.map(crlEntry))] : []), // RFC 5280 §5.1.2.6: absent when empty.
      explicit(0, sequence(...extensions)),
    ),
  );
}

function crlEntry({ serial, reason, revokedAt }: RevokedSerial): DerNode {
  const fields = [integer(Buffer.from(serial, 'hex')), time(revokedAt)];
  // RFC 5280 §5.3.1: omit the reason code for `unspecified`.
  if (reason === 'unspecified') return sequence(...fields);
  return sequence(...fields, sequence(extension(OID.reasonCode, enumerated(reasonToCode(reason)))));
}
