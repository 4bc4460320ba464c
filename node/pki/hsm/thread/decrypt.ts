/**
 * Recovers message keys with keys in the token: RSA key transport and ECDH.
 *
 * RSA always returns the expected number of bytes, which are random if the ciphertext is invalid. The token performs
 * the raw operation and the padding is checked here in constant time (node/formats/crypto/rsa-unwrap.ts). A module
 * without raw RSA checks the padding itself, and token.ts then masks its timing.
 */
import { randomBytes } from 'node:crypto';
import pkcs11, { type Handle, type Mechanism } from 'pkcs11js';
import type { KeyTransport } from '#node/formats/crypto/key-operations/port.ts';
import { unpadKey } from '#node/formats/crypto/rsa-unwrap.ts';
import { HsmError, type RsaRequest } from '#node/pki/hsm/port.ts';
import { CKZ_DATA_SPECIFIED, HASH_PARAMETERS } from './constants.ts';
import { getPrivateKey } from './key-pairs.ts';
import { supportsMechanism } from './mechanisms.ts';
import { pkcs11ErrorCode } from './pkcs11-errors.ts';
import { CURVES, parsePublicKey, X25519_PARAMETERS } from './public-key.ts';
import { isLoggedIn, NotLoggedInError, readAttributes, type TokenSession } from './token-session.ts';

export interface UnwrapResult {
  readonly key: Uint8Array;
  /** The module checked the padding, so its timing may leak the result. */
  readonly isPaddingCheckedByModule: boolean;
}

export function unwrapRsa(session: TokenSession, request: RsaRequest): UnwrapResult {
  const cached = session.privateKeys.get(request.uri);
  // An out-of-range ciphertext never reaches the token, so a stale cached key would go unnoticed. Look the key up again.
  if (cached && !isInRange(request.ciphertext, cached.publicParameters))
    session.privateKeys.delete(request.uri);
  const { handle: key, publicParameters: modulus } = getPrivateKey(session, request.uri, 'rsa');
  const random = randomBytes(request.lengthBytes);
  const modulusBytes = modulus.length;
  // Some senders drop leading zeros. The ciphertext's length and value are public, so returning early leaks nothing.
  const missingBytes = modulusBytes - request.ciphertext.length;
  if (missingBytes < 0) return { key: random, isPaddingCheckedByModule: false };
  const ciphertext = Buffer.concat([Buffer.alloc(missingBytes), request.ciphertext]);
  if (!isInRange(ciphertext, modulus)) return { key: random, isPaddingCheckedByModule: false };
  if (!supportsMechanism(session, RAW_RSA)) {
    const unwrapped = unwrapWithModulePadding(session, key, request.transport, ciphertext, random);
    return { key: unwrapped, isPaddingCheckedByModule: true };
  }
  const raw = decryptInToken(session, key, { mechanism: pkcs11.CKM_RSA_X_509 }, ciphertext);
  const block = Buffer.alloc(modulusBytes); // Some modules drop leading zeros, too.
  raw.copy(block, modulusBytes - raw.length);
  return { key: unpadKey(block, request.transport, random), isPaddingCheckedByModule: false };
}

/** Modules in FIPS mode also reject 0, 1 and n - 1 (NIST SP 800-56B §7.1.2.1), so such a message would be deferred for ever. */
function isInRange(ciphertext: Uint8Array, modulus: Buffer): boolean {
  const [value, n] = [ciphertext, modulus].map((octets) =>
    BigInt(`0x0${Buffer.from(octets).toString('hex')}`),
  );
  return value! > 1n && value! < n! - 1n;
}

function decryptInToken(
  { p11, handle }: TokenSession,
  key: Handle,
  mechanism: Mechanism,
  ciphertext: Buffer,
): Buffer {
  p11.C_DecryptInit(handle, mechanism, key);
  return p11.C_Decrypt(handle, ciphertext, Buffer.alloc(ciphertext.length));
}

const RAW_RSA = { mechanism: pkcs11.CKM_RSA_X_509, flag: pkcs11.CKF_DECRYPT };

function toMechanism(transport: KeyTransport): Mechanism {
  if (transport.scheme === 'rsa-pkcs1') return { mechanism: pkcs11.CKM_RSA_PKCS };
  const parameter = {
    type: pkcs11.CK_PARAMS_RSA_OAEP,
    hashAlg: HASH_PARAMETERS[transport.hash].hashAlg,
    mgf: HASH_PARAMETERS[transport.mgfHash].mgf,
    source: CKZ_DATA_SPECIFIED,
    ...(transport.label && { sourceData: Buffer.from(transport.label) }),
  };
  return { mechanism: pkcs11.CKM_RSA_PKCS_OAEP, parameter };
}

/** The errors that modules return for invalid padding. SoftHSM only returns the general one. */
const PADDING_ERRORS = [
  pkcs11.CKR_ENCRYPTED_DATA_INVALID,
  pkcs11.CKR_ENCRYPTED_DATA_LEN_RANGE,
  pkcs11.CKR_DATA_INVALID,
  pkcs11.CKR_DATA_LEN_RANGE,
  pkcs11.CKR_GENERAL_ERROR,
  pkcs11.CKR_FUNCTION_FAILED,
];

function unwrapWithModulePadding(
  session: TokenSession,
  key: Handle,
  transport: KeyTransport,
  ciphertext: Buffer,
  random: Buffer,
): Buffer {
  const wasLoggedIn = isLoggedIn(session); // Some modules never report being logged in.
  let result = random;
  try {
    const plaintext = decryptInToken(session, key, toMechanism(transport), ciphertext);
    if (plaintext.length === random.length) result = Buffer.from(plaintext);
  } catch (error) {
    if (!PADDING_ERRORS.includes(pkcs11ErrorCode(error) ?? -1)) throw error;
  }
  // Always checked: modules return the same errors if the token has disappeared, and the message must then be deferred.
  if (!isLoggedIn(session) && wasLoggedIn) throw new NotLoggedInError();
  return result;
}

export function deriveSharedSecret(
  session: TokenSession,
  { uri, peerPublicKey }: { uri: string; peerPublicKey: Uint8Array },
): Buffer {
  const { p11, handle } = session;
  const key = getPrivateKey(session, uri, 'curve');
  const peer = parsePublicKey(peerPublicKey).export({ format: 'jwk' }); // Node has verified that the point is on its curve.
  const curve = CURVES[peer.crv as keyof typeof CURVES];
  const isX25519 =
    peer.crv === 'X25519' && X25519_PARAMETERS.some((parameters) => parameters.equals(key.publicParameters));
  if (!isX25519 && !curve?.parameters.equals(key.publicParameters))
    throw new HsmError('wrong-key-type', 'the two keys are not on the same curve');
  const decode = (text: string | undefined): Buffer => Buffer.from(text!, 'base64url');
  const parameter = {
    type: pkcs11.CK_PARAMS_EC_DH,
    kdf: pkcs11.CKD_NULL,
    publicData: isX25519 ? decode(peer.x) : Buffer.concat([Buffer.of(4), decode(peer.x), decode(peer.y)]),
  };
  const secret = p11.C_DeriveKey(handle, { mechanism: pkcs11.CKM_ECDH1_DERIVE, parameter }, key.handle, [
    { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_SECRET_KEY },
    { type: pkcs11.CKA_KEY_TYPE, value: pkcs11.CKK_GENERIC_SECRET },
    { type: pkcs11.CKA_TOKEN, value: false },
    { type: pkcs11.CKA_SENSITIVE, value: false },
    { type: pkcs11.CKA_EXTRACTABLE, value: true },
    { type: pkcs11.CKA_VALUE_LEN, value: decode(peer.x).length },
  ]);
  try {
    return Buffer.from(readAttributes(session, secret, [pkcs11.CKA_VALUE])[0]!);
  } finally {
    p11.C_DestroyObject(handle, secret);
  }
}
