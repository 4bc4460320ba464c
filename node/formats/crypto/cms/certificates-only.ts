/** Certificates as one file (`.p7b`, `.p7c`): SignedData without content and signers (RFC 5652 §5.1, RFC 8551 §3.8). */
import {
  encodeDer,
  explicit,
  integer,
  oid,
  sequence,
  set,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';

const CERTIFICATES_TAG = 0xa0; // [0] IMPLICIT

/** `certificates` are DER. Their order is preserved, because some programs assume that the first is the owner's. */
export function encodeCertificatesOnly(certificates: readonly Uint8Array[]): Buffer {
  const noContent = sequence(oid(OID.data));
  const content = sequence(integer(1), set(), noContent, tlv(CERTIFICATES_TAG, ...certificates), set());
  return encodeDer(sequence(oid(OID.signedData), explicit(0, content)));
}
