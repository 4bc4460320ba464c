/**
 * Builds MIME structures around streamed content: multipart/signed, application/pkcs7-mime, multipart/encrypted and
 * multipart/mixed.
 *
 * Each function takes the outer header fields (CRLF-terminated; `messageFields` for a whole message, empty for a nested
 * entity) and returns the new entity in chunks. Callers supply the boundaries: 128 random bits in ASCII, so that no
 * content can contain one.
 */
import { Buffer } from 'node:buffer';
import { encodeBase64 } from './base64.ts';
import { structuredField } from './header.ts';
import { formatParameter } from './parameters.ts';
import { entityChunks } from './split-header.ts';
import { asciiBytes } from './text.ts';

type Chunks = Iterable<Uint8Array>;

/** A multipart of any subtype. Each part is a complete entity. */
export function* multipart(
  outer: Uint8Array,
  contentType: string,
  boundary: string,
  parts: Iterable<Chunks>,
): Generator<Uint8Array> {
  yield outer;
  yield structuredField('Content-Type', `${contentType}; ${formatParameter('boundary', boundary)}`);
  for (const part of parts) {
    yield asciiBytes(`\r\n--${boundary}\r\n`);
    yield* part;
  }
  yield asciiBytes(`\r\n--${boundary}--\r\n`);
}

/** RFC 1847 §2.1. `signed` is emitted exactly as it was signed. */
export function multipartSigned(
  outer: Uint8Array,
  signature: { readonly protocol: string; readonly micalg: string; readonly boundary: string },
  signed: Chunks,
  signaturePart: Chunks,
): Generator<Uint8Array> {
  const type = `multipart/signed; ${formatParameter('protocol', signature.protocol)}; ${formatParameter('micalg', signature.micalg)}`;
  return multipart(outer, type, signature.boundary, [signed, signaturePart]);
}

type SmimeType = 'enveloped-data' | 'authEnveloped-data' | 'signed-data' | 'compressed-data' | 'certs-only';

function base64Fields(type: string, name: string): Uint8Array {
  return Buffer.concat([
    structuredField('Content-Type', type),
    structuredField('Content-Disposition', `attachment; ${formatParameter('filename', name)}`),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
}

const pkcs7Fields = (type: SmimeType, name: string): Uint8Array =>
  base64Fields(`application/pkcs7-mime; smime-type=${type}; name=${name}`, name);

/** Identical in every message, so built once. The file names are from RFC 8551 §3.2.1. */
const PKCS7_FIELDS: Readonly<Record<SmimeType, Uint8Array>> = {
  'enveloped-data': pkcs7Fields('enveloped-data', 'smime.p7m'),
  'authEnveloped-data': pkcs7Fields('authEnveloped-data', 'smime.p7m'),
  'signed-data': pkcs7Fields('signed-data', 'smime.p7m'),
  'compressed-data': pkcs7Fields('compressed-data', 'smime.p7z'),
  'certs-only': pkcs7Fields('certs-only', 'smime.p7c'),
};
const PKCS7_SIGNATURE_FIELDS = base64Fields('application/pkcs7-signature; name=smime.p7s', 'smime.p7s');
const PGP_SIGNATURE_FIELDS = Buffer.concat([
  structuredField('Content-Type', 'application/pgp-signature; name=signature.asc'),
  structuredField('Content-Description', 'OpenPGP digital signature'),
  structuredField('Content-Disposition', 'attachment; filename=signature.asc'),
]);
const PGP_VERSION_FIELDS = Buffer.concat([
  structuredField('Content-Type', 'application/pgp-encrypted'),
  structuredField('Content-Description', 'PGP/MIME version identification'),
]);
const PGP_MESSAGE_FIELDS = Buffer.concat([
  structuredField('Content-Type', 'application/octet-stream; name=encrypted.asc'),
  structuredField('Content-Description', 'OpenPGP encrypted message'),
  structuredField('Content-Disposition', 'inline; filename=encrypted.asc'),
]);

/** RFC 8551 §3.2. */
export function pkcs7Mime(outer: Uint8Array, smimeType: SmimeType, der: Chunks): Generator<Uint8Array> {
  return entityChunks(Buffer.concat([outer, PKCS7_FIELDS[smimeType]]), encodeBase64(der));
}

/** The second part of a multipart/signed (RFC 8551 §3.5.3). */
export function pkcs7SignaturePart(der: Chunks): Generator<Uint8Array> {
  return entityChunks(PKCS7_SIGNATURE_FIELDS, encodeBase64(der));
}

/** RFC 3156 §5. `armour` is the ASCII armour of the detached signature. */
export function pgpSignaturePart(armour: Chunks): Generator<Uint8Array> {
  return entityChunks(PGP_SIGNATURE_FIELDS, armour);
}

/** RFC 3156 §4. `armour` is the ASCII armour of the encrypted message. */
export function pgpEncrypted(outer: Uint8Array, boundary: string, armour: Chunks): Generator<Uint8Array> {
  const version = entityChunks(PGP_VERSION_FIELDS, [asciiBytes('Version: 1\r\n')]);
  const type = 'multipart/encrypted; protocol="application/pgp-encrypted"';
  return multipart(outer, type, boundary, [version, entityChunks(PGP_MESSAGE_FIELDS, armour)]);
}
