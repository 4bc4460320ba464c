/**
 * Converts between `node:crypto` public keys and OpenPGP key packets (RFC 9580 §5.5.5), for the algorithms that tokens
 * support: RSA, the NIST curves, and Curve25519 in the form that GnuPG uses.
 */
import { createPublicKey, type JsonWebKey, type KeyObject } from 'node:crypto';
import { type AnyKeyPacket, enums } from 'openpgp';
import { parseKeyCached } from './key-cache.ts';
import { encodeMpi } from './packets.ts';
import { encodeSeconds } from './subpackets.ts';

const { sha256, sha384, sha512 } = enums.hash;
const { aes128, aes192, aes256 } = enums.symmetric;

/** By JWK name: the library's name, the OID (§9.2), and the KDF parameters for ECDH (§11.5.1). */
const CURVES: Readonly<Record<string, { name: string; oid: string; kdf: readonly number[] }>> = {
  'P-256': { name: 'nistP256', oid: '2a8648ce3d030107', kdf: [sha256, aes128] },
  'P-384': { name: 'nistP384', oid: '2b81040022', kdf: [sha384, aes192] },
  'P-521': { name: 'nistP521', oid: '2b81040023', kdf: [sha512, aes256] },
  Ed25519: { name: 'ed25519Legacy', oid: '2b06010401da470f01', kdf: [] },
  X25519: { name: 'curve25519Legacy', oid: '2b060104019755010501', kdf: [sha256, aes128] },
};
const NATIVE_POINT = 0x40;
const UNCOMPRESSED = 0x04;
const KEY_VERSION = 4;
/** §5.5.5.6: the size of the KDF parameters, and a reserved octet. */
const KDF_PREFIX = [3, 1];

const base64Url = (octets: Uint8Array): string => Buffer.from(octets).toString('base64url');

/** Null for other algorithms. With `point`, returns that point on the key's curve, or null if it is invalid. */
export function toPublicKeyObject(key: AnyKeyPacket, point?: Uint8Array): KeyObject | null {
  const jwk = toJwk(key, point);
  try {
    return jwk ? createPublicKey({ key: jwk, format: 'jwk' }) : null;
  } catch {
    return null;
  }
}

/** The primary key and each subkey of a transferable public key. Only version 4 keys are stored in tokens. */
export async function extractPublicKeyObjects(publicKey: Uint8Array): Promise<(KeyObject | null)[]> {
  const parts = (await parseKeyCached(publicKey)).getKeys();
  return parts.map(({ keyPacket }) =>
    keyPacket.version === KEY_VERSION ? toPublicKeyObject(keyPacket) : null,
  );
}

function toJwk(key: AnyKeyPacket, point: Uint8Array | undefined): JsonWebKey | null {
  const { n, e, Q } = key.publicParams as { n?: Uint8Array; e?: Uint8Array; Q?: Uint8Array };
  if (n && e) return { kty: 'RSA', n: base64Url(n), e: base64Url(e) };
  return Q ? pointToJwk(key, point ?? Q) : null;
}

function pointToJwk(key: AnyKeyPacket, point: Uint8Array): JsonWebKey | null {
  const crv = Object.keys(CURVES).find((name) => CURVES[name]?.name === key.getAlgorithmInfo().curve);
  if (!crv) return null;
  const coordinates = point.subarray(1);
  if (crv.endsWith('25519'))
    return point[0] === NATIVE_POINT ? { kty: 'OKP', crv, x: base64Url(coordinates) } : null;
  const x = coordinates.subarray(0, coordinates.length / 2);
  const y = coordinates.subarray(coordinates.length / 2);
  return point[0] === UNCOMPRESSED ? { kty: 'EC', crv, x: base64Url(x), y: base64Url(y) } : null;
}

/** The body of a version 4 public key packet. */
export function keyPacketBody(key: KeyObject, use: 'sign' | 'encrypt', createdMs: number): Buffer {
  const { n, e, crv = '', x, y } = key.export({ format: 'jwk' });
  const decode = (text = ''): Buffer => Buffer.from(text, 'base64url');
  const head = (algorithm: number): Buffer =>
    Buffer.concat([Buffer.of(KEY_VERSION), encodeSeconds(createdMs), Buffer.of(algorithm)]);
  const curve = CURVES[crv];
  if (!curve)
    return Buffer.concat([head(enums.publicKey.rsaEncryptSign), encodeMpi(decode(n)), encodeMpi(decode(e))]);
  const oid = Buffer.from(curve.oid, 'hex');
  const point = encodeMpi(Buffer.concat([Buffer.of(y ? UNCOMPRESSED : NATIVE_POINT), decode(x), decode(y)]));
  const fields = [Buffer.of(oid.length), oid, point];
  if (use === 'encrypt')
    return Buffer.concat([head(enums.publicKey.ecdh), ...fields, Buffer.of(...KDF_PREFIX, ...curve.kdf)]);
  return Buffer.concat([head(y ? enums.publicKey.ecdsa : enums.publicKey.eddsaLegacy), ...fields]);
}
