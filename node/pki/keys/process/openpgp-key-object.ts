/**
 * Converts an OpenPGP secret key packet to a `node:crypto` key, which signs faster than JavaScript and in libuv's
 * thread pool.
 *
 * The result is null for algorithms that Sealgate never uses directly (DSA, ElGamal, X25519 …).
 */

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { enums } from 'openpgp';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import {
  type EcParams,
  type EdParams,
  getKeyParams,
  type RsaParams,
  type SecretPacket,
} from './openpgp-packet.ts';

const PKCS8_ED25519 = Buffer.from('302e020100300506032b657004220420', 'hex'); // RFC 8410 §7, the 32-octet seed follows
const PKCS8_ED448 = Buffer.from('3047020100300506032b6571043b0439', 'hex'); // the same with 57 octets
const PKCS8_X25519 = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** A conversion costs more than an Ed25519 signature, so it is cached for the life of the packet. */
const converted = new WeakMap<SecretPacket, KeyObject | null>();

export function toSigningKeyObject(packet: SecretPacket): KeyObject | null {
  if (!converted.has(packet)) converted.set(packet, convert(packet));
  return converted.get(packet) ?? null;
}

function convert(packet: SecretPacket): KeyObject | null {
  switch (packet.algorithm) {
    case enums.publicKey.rsaEncryptSign:
    case enums.publicKey.rsaEncrypt:
    case enums.publicKey.rsaSign:
      return rsaKey(getKeyParams<RsaParams>(packet));
    case enums.publicKey.ecdsa:
      return ecKey(getKeyParams<EcParams>(packet));
    case enums.publicKey.eddsaLegacy:
    case enums.publicKey.ed25519:
      return pkcs8Key(PKCS8_ED25519, getKeyParams<EdParams>(packet).seed);
    case enums.publicKey.ed448:
      return pkcs8Key(PKCS8_ED448, getKeyParams<EdParams>(packet).seed);
    default:
      return null;
  }
}

/** Also converts ECDH keys, for an import into an HSM. OpenPGP stores a Curve25519 scalar big-endian (RFC 9580 §5.5.5.6.1). */
export function toAnyKeyObject(packet: SecretPacket): KeyObject | null {
  if (packet.algorithm !== enums.publicKey.ecdh) return toSigningKeyObject(packet);
  const params = getKeyParams<EcParams>(packet);
  const isX25519 = packet.getAlgorithmInfo().curve === 'curve25519Legacy';
  return isX25519 ? pkcs8Key(PKCS8_X25519, params.d.toReversed()) : ecKey(params);
}

const toBigInt = (octets: Uint8Array): bigint => BigInt(`0x${Buffer.from(octets).toString('hex') || '0'}`);
const base64Url = (octets: Uint8Array): string => Buffer.from(octets).toString('base64url');

function fromBigInt(value: bigint): Buffer {
  const hex = value.toString(16);
  return Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex');
}

/** OpenPGP stores p⁻¹ mod q and JWK expects q⁻¹ mod p, so the primes are swapped. */
function rsaKey({ n, e, d, p, q, u }: RsaParams): KeyObject {
  const dq = fromBigInt(toBigInt(d) % (toBigInt(p) - 1n));
  const dp = fromBigInt(toBigInt(d) % (toBigInt(q) - 1n));
  const jwk = {
    kty: 'RSA',
    n: base64Url(n),
    e: base64Url(e),
    d: base64Url(d),
    p: base64Url(q),
    q: base64Url(p),
    dp: base64Url(dp),
    dq: base64Url(dq),
    qi: base64Url(u),
  };
  return createPrivateKey({ key: jwk, format: 'jwk' });
}

/** Uses ECPrivateKey (RFC 5915), because JWK does not support the Brainpool curves. */
function ecKey({ oid, Q, d }: EcParams): KeyObject {
  const body = Buffer.concat([
    encodeDerValue(TAG.integer, Buffer.from([1])), // The version.
    encodeDerValue(TAG.octetString, d),
    encodeDerValue(constructedTag(0), encodeDerValue(TAG.oid, oid.oid)),
    encodeDerValue(constructedTag(1), encodeDerValue(TAG.bitString, Buffer.concat([Buffer.from([0]), Q]))),
  ]);
  return createPrivateKey({ key: encodeDerValue(TAG.sequence, body), format: 'der', type: 'sec1' });
}

function encodeDerValue(tag: number, content: Uint8Array): Buffer {
  const length = content.length < 0x80 ? [content.length] : [0x81, content.length]; // At most 255: P-521 needs 223.
  return Buffer.concat([Buffer.from([tag, ...length]), content]);
}

function pkcs8Key(prefix: Buffer, seed: Uint8Array): KeyObject {
  const pkcs8 = Buffer.concat([prefix, seed]);
  const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  pkcs8.fill(0);
  return key;
}
