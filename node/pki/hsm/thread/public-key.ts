/** Converts public keys between PKCS#11 attributes and SubjectPublicKeyInfo. */
import { createPublicKey, hash, type JsonWebKey, type KeyObject } from 'node:crypto';
import pkcs11, { type Handle } from 'pkcs11js';
import { encodeDer, oid } from '#node/formats/crypto/asn1/der-writer.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import { readAttributes, type TokenSession } from './token-session.ts';

type CurveName = 'P-256' | 'P-384' | 'P-521';

export const CURVES: Readonly<Record<CurveName, { readonly parameters: Buffer; readonly bytes: number }>> = {
  'P-256': { parameters: encodeDer(oid('1.2.840.10045.3.1.7')), bytes: 32 },
  'P-384': { parameters: encodeDer(oid('1.3.132.0.34')), bytes: 48 },
  'P-521': { parameters: encodeDer(oid('1.3.132.0.35')), bytes: 66 },
};
/** PKCS#11 3.0 specifies the curve's name, and later versions the OID of RFC 8410. Modules accept one or the other. */
export const ED25519_PARAMETERS = [
  encodeDer(oid('1.3.101.112')),
  Buffer.from('130c656477617264733235353139', 'hex'), // PrintableString "edwards25519"
];
export const X25519_PARAMETERS = [
  encodeDer(oid('1.3.101.110')),
  Buffer.from('130a63757276653235353139', 'hex'), // PrintableString "curve25519"
];

const DER_OCTET_STRING = 0x04;
const UNCOMPRESSED = 0x04;
const CURVE25519_KEY_BYTES = 32;
const THUMBPRINT_BYTES = 20;

const exportSpki = (key: KeyObject): Buffer => key.export({ type: 'spki', format: 'der' });

/** The SubjectPublicKeyInfo of a public key object. */
export function readPublicKey(session: TokenSession, object: Handle): Buffer {
  const [type] = readAttributes(session, object, [pkcs11.CKA_KEY_TYPE]);
  const keyType = type!.readUInt32LE(0);
  if (keyType === pkcs11.CKK_RSA) {
    const [n, e] = readAttributes(session, object, [pkcs11.CKA_MODULUS, pkcs11.CKA_PUBLIC_EXPONENT]);
    return jwkToSpki({ kty: 'RSA', n: n!.toString('base64url'), e: e!.toString('base64url') });
  }
  const [parameters, encodedPoint] = readAttributes(session, object, [
    pkcs11.CKA_EC_PARAMS,
    pkcs11.CKA_EC_POINT,
  ]);
  return jwkToSpki(toCurveJwk(parameters!, encodedPoint!));
}

/** The point may be wrapped in an OCTET STRING, as specified, or bare, so it is read from the end. */
function toCurveJwk(parameters: Buffer, encodedPoint: Buffer): JsonWebKey {
  for (const [crv, names] of Object.entries({ Ed25519: ED25519_PARAMETERS, X25519: X25519_PARAMETERS }))
    if (names.some((candidate) => candidate.equals(parameters)))
      return { kty: 'OKP', crv, x: encodedPoint.subarray(-CURVE25519_KEY_BYTES).toString('base64url') };
  const found = Object.entries(CURVES).find(([, candidate]) => candidate.parameters.equals(parameters));
  if (!found) throw new HsmError('wrong-key-type', 'a key on a curve that Sealgate does not use');
  const [crv, curve] = found;
  const point = encodedPoint.subarray(-(2 * curve.bytes + 1));
  const isPoint = point[0] === UNCOMPRESSED && [UNCOMPRESSED, DER_OCTET_STRING].includes(encodedPoint[0]!);
  if (!isPoint) throw new HsmError('wrong-key-type', 'the module returned an EC point in an unknown format');
  const x = point.subarray(1, 1 + curve.bytes);
  const y = point.subarray(1 + curve.bytes);
  return { kty: 'EC', crv, x: x.toString('base64url'), y: y.toString('base64url') };
}

const jwkToSpki = (jwk: JsonWebKey): Buffer => exportSpki(createPublicKey({ key: jwk, format: 'jwk' }));

/** The modulus and exponent of an RSA key. Throws `malformed` for other keys. */
export function rsaComponents(spki: Uint8Array): { modulus: Buffer; exponent: Buffer } {
  const { n, e } = parsePublicKey(spki).export({ format: 'jwk' });
  if (!n || !e) throw new HsmError('malformed', 'not an RSA public key');
  return { modulus: Buffer.from(n, 'base64url'), exponent: Buffer.from(e, 'base64url') };
}

export function parsePublicKey(spki: Uint8Array): KeyObject {
  try {
    return createPublicKey({ key: Buffer.from(spki), type: 'spki', format: 'der' });
  } catch {
    throw new HsmError('malformed', 'not a public key');
  }
}

/** The id under which a trusted key is stored on the token. */
export const thumbprint = (spki: Uint8Array): Buffer =>
  hash('sha256', exportSpki(parsePublicKey(spki)), 'buffer').subarray(0, THUMBPRINT_BYTES);
