/** Detects the type of a CMS message from its leading object identifier. The MIME type is only a hint. */
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { BerStream } from './ber-stream.ts';

export type CmsType = 'signed' | 'enveloped' | 'auth-enveloped' | 'compressed' | 'other';

const OID_ELEMENT_BYTES_MAX = 64;

const TYPES: Readonly<Record<string, CmsType>> = {
  [OID.signedData]: 'signed',
  [OID.envelopedData]: 'enveloped',
  [OID.authEnvelopedData]: 'auth-enveloped',
  [OID.compressedData]: 'compressed',
};

/** Reads only the first few octets. Also returns `other` for data that is not CMS. */
export function detectCmsType(cms: Iterable<Uint8Array>): CmsType {
  const stream = new BerStream(cms);
  try {
    return TYPES[enterContentInfo(stream)] ?? 'other';
  } catch (error) {
    if (error instanceof Asn1Error) return 'other';
    throw error;
  } finally {
    stream.close();
  }
}

/** Reads a ContentInfo (RFC 5652 §3) up to its content and returns the content type. Throws Asn1Error. */
export function enterContentInfo(stream: BerStream): string {
  stream.enter(TAG.sequence);
  return readContentTypeOid(stream);
}

export function readContentTypeOid(stream: BerStream): string {
  return readBer(stream.element(OID_ELEMENT_BYTES_MAX), TAG.oid).oid();
}
