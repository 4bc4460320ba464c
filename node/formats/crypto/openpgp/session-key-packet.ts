/**
 * Builds the session key packet for one recipient (RFC 9580 §5.1).
 *
 * X25519, which most keys use today, is done synchronously with OpenSSL. The library makes four thread pool calls for
 * it, which costs more CPU time than the rest of a message's encryption. Other key types are left to the library.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createPublicKey,
  createSecretKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import { type AnyKeyPacket, enums, PublicKeyEncryptedSessionKeyPacket } from 'openpgp';
import { packet, TAG } from './packets.ts';

export interface SessionKey {
  readonly data: Buffer;
  /** The cipher's algorithm id. */
  readonly cipher: number;
  /** The AEAD mode for SEIPDv2, which uses version 6 session key packets. Null means version 3. */
  readonly aead: number | null;
}

/** Members of an openpgp.js public key packet that its typings omit. */
interface KeyPacketInternals {
  getFingerprintBytes(): Uint8Array;
  readonly publicParams: EcdhParams | { readonly A: Uint8Array };
}

interface EcdhParams {
  readonly oid: { write(): Uint8Array; getName(): string };
  /** The point, prefixed with 0x40 for the native encoding. */
  readonly Q: Uint8Array;
  readonly kdfParams: { readonly hash: number; readonly cipher: number; write(): Uint8Array };
}

interface LibraryPacket {
  encrypt(key: AnyKeyPacket): Promise<void>;
  write(): Uint8Array;
}

const SessionKeyPacketClass = PublicKeyEncryptedSessionKeyPacket as unknown as {
  fromObject(fields: object): LibraryPacket;
};

const KEY_ID_BYTES = 8;
const POINT_BYTES = 32;
const NATIVE_POINT = 0x40;
const WRAP_IV = Buffer.alloc(8, 0xa6); // RFC 3394 §2.2.3.1
const KEY_WRAP_CIPHERS: Readonly<Record<number, { readonly name: string; readonly keyBytes: number }>> = {
  [enums.symmetric.aes128]: { name: 'id-aes128-wrap', keyBytes: 16 },
  [enums.symmetric.aes192]: { name: 'id-aes192-wrap', keyBytes: 24 },
  [enums.symmetric.aes256]: { name: 'id-aes256-wrap', keyBytes: 32 },
};
const KDF_HASHES: Readonly<Record<number, string>> = {
  [enums.hash.sha256]: 'sha256',
  [enums.hash.sha384]: 'sha384',
  [enums.hash.sha512]: 'sha512',
};

/** `hidden` omits the key id. Rejects if the key is malformed. */
export async function buildSessionKeyPacket(
  key: AnyKeyPacket,
  sessionKey: SessionKey,
  hidden: boolean,
): Promise<Buffer> {
  const value = encryptNatively(key, sessionKey);
  if (value) return packet(TAG.pkesk, encodeRecipient(key, sessionKey, hidden), ...value);
  const libraryPacket = SessionKeyPacketClass.fromObject({
    version: sessionKey.aead === null ? 3 : 6,
    encryptionKeyPacket: key,
    anonymousRecipient: hidden,
    sessionKey: new Uint8Array(sessionKey.data),
    sessionKeyAlgorithm: sessionKey.cipher,
  });
  await libraryPacket.encrypt(key);
  return packet(TAG.pkesk, libraryPacket.write());
}

/** §5.1.1, §5.1.2, up to the algorithm. */
function encodeRecipient(key: AnyKeyPacket, { aead }: SessionKey, hidden: boolean): Buffer {
  const algorithm = Buffer.from([key.algorithm]);
  if (aead === null) {
    const keyId = hidden ? Buffer.alloc(KEY_ID_BYTES) : Buffer.from(key.getKeyID().toHex(), 'hex');
    return Buffer.concat([Buffer.from([3]), keyId, algorithm]);
  }
  if (hidden) return Buffer.concat([Buffer.from([6, 0]), algorithm]);
  const fingerprint = fingerprintBytes(key);
  return Buffer.concat([Buffer.from([6, fingerprint.length + 1, key.version]), fingerprint, algorithm]);
}

const asInternals = (key: AnyKeyPacket): KeyPacketInternals => key as unknown as KeyPacketInternals;
const fingerprintBytes = (key: AnyKeyPacket): Uint8Array => asInternals(key).getFingerprintBytes();

/** Returns null for other key types. */
function encryptNatively(key: AnyKeyPacket, sessionKey: SessionKey): Uint8Array[] | null {
  const { publicParams } = asInternals(key);
  if (key.algorithm === enums.publicKey.x25519 && 'A' in publicParams) {
    return encryptX25519(publicParams.A, sessionKey);
  }
  return key.algorithm === enums.publicKey.ecdh && 'oid' in publicParams && key.version !== 5
    ? encryptEcdh(publicParams, fingerprintBytes(key), sessionKey)
    : null;
}

/** §5.1.6: always HKDF and AES-128. */
function encryptX25519(recipient: Uint8Array, { data, cipher, aead }: SessionKey): Uint8Array[] {
  const { ephemeral, shared } = agreeEphemeral(recipient);
  const secret = Buffer.concat([ephemeral, recipient, shared]);
  const wrapKey = hkdfSync('sha256', createSecretKey(secret), new Uint8Array(0), 'OpenPGP X25519', 16);
  const wrapped = wrap(enums.symmetric.aes128, Buffer.from(wrapKey), data);
  const cipherOctet = aead === null ? Buffer.from([cipher]) : Buffer.alloc(0);
  return [ephemeral, Buffer.from([cipherOctet.length + wrapped.length]), cipherOctet, wrapped];
}

/** The key derivation of an ECDH key (§11.5), or null if its parameters are unsupported. */
function ecdhKdf(
  { oid, kdfParams }: EcdhParams,
  fingerprint: Uint8Array,
): ((shared: Uint8Array) => Buffer) | null {
  const hash = KDF_HASHES[kdfParams.hash];
  const keyBytes = KEY_WRAP_CIPHERS[kdfParams.cipher]?.keyBytes;
  if (!hash || !keyBytes) return null;
  return (shared) =>
    createHash(hash)
      .update(Buffer.from([0, 0, 0, 1]))
      .update(shared)
      .update(oid.write())
      .update(Buffer.from([enums.publicKey.ecdh]))
      .update(kdfParams.write())
      .update('Anonymous Sender    ')
      .update(fingerprint)
      .digest()
      .subarray(0, keyBytes);
}

/** Decrypts `[cipher] | key | checksum` for an ECDH key whose shared secret was computed elsewhere. Null if that fails. */
export function unwrapEcdh(key: AnyKeyPacket, shared: Uint8Array, wrapped: Uint8Array): Buffer | null {
  const params = asInternals(key).publicParams as EcdhParams;
  const kdf = ecdhKdf(params, fingerprintBytes(key));
  if (!kdf) return null;
  try {
    const unwrapping = createDecipheriv(
      KEY_WRAP_CIPHERS[params.kdfParams.cipher]?.name as string,
      createSecretKey(kdf(shared)),
      WRAP_IV,
    );
    const plain = Buffer.concat([unwrapping.update(wrapped), unwrapping.final()]);
    return plain.subarray(0, -(plain.at(-1) ?? 0));
  } catch {
    return null;
  }
}

/** §5.1.5 and §11.5, for legacy Curve25519 (RFC 6637). Returns null for other curves and unsupported KDF parameters. */
function encryptEcdh(
  params: EcdhParams,
  fingerprint: Uint8Array,
  { data, cipher, aead }: SessionKey,
): Uint8Array[] | null {
  const { oid, Q, kdfParams } = params;
  const kdf = ecdhKdf(params, fingerprint);
  if (oid.getName() !== enums.curve.curve25519Legacy || Q[0] !== NATIVE_POINT || !kdf) return null;
  const { ephemeral, shared } = agreeEphemeral(Q);
  const wrapKey = kdf(shared);
  const wrapped = wrap(
    kdfParams.cipher,
    wrapKey,
    encodePaddedSessionKey(data, aead === null ? [cipher] : []),
  );
  const point = Buffer.from([0x01, 0x07, NATIVE_POINT]); // An MPI of 263 bits: 0x40 has seven of them.
  return [point, ephemeral, Buffer.from([wrapped.length]), wrapped];
}

/** Cipher, key, checksum (§5.1.3), and PKCS #5 padding to a multiple of eight octets (§11.5). */
function encodePaddedSessionKey(data: Buffer, prefix: readonly number[]): Buffer {
  const sum = data.reduce((total, octet) => total + octet, 0) & 0xffff;
  const plain = Buffer.concat([Buffer.from(prefix), data, Buffer.from([sum >> 8, sum & 0xff])]);
  const padding = 8 - (plain.length % 8);
  return Buffer.concat([plain, Buffer.alloc(padding, padding)]);
}

function wrap(cipher: number, key: Buffer, data: Uint8Array): Buffer {
  const wrapping = createCipheriv(KEY_WRAP_CIPHERS[cipher]?.name as string, createSecretKey(key), WRAP_IV);
  return Buffer.concat([wrapping.update(data), wrapping.final()]);
}

/**
 * Key agreement with a fresh ephemeral key. `recipient` is the point, with or without its prefix octet. Throws for a
 * low-order point (RFC 7748 §6.1).
 */
function agreeEphemeral(recipient: Uint8Array): { ephemeral: Buffer; shared: Buffer } {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  return {
    ephemeral: Buffer.from(publicKey.export({ format: 'jwk' }).x as string, 'base64url'),
    shared: diffieHellman({ privateKey, publicKey: importX25519Point(recipient) }),
  };
}

/** Keyed by the point's array in the parsed key, which is itself cached. */
const publicKeys = new WeakMap<Uint8Array, KeyObject>();

function importX25519Point(point: Uint8Array): KeyObject {
  const cached = publicKeys.get(point);
  if (cached) return cached;
  const native = point.length === POINT_BYTES ? point : point.subarray(1);
  const x = Buffer.from(native).toString('base64url');
  const key = createPublicKey({ key: { kty: 'OKP', crv: 'X25519', x }, format: 'jwk' });
  publicKeys.set(point, key);
  return key;
}
