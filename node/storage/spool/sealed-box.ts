/**
 * A sealed box: a few bytes that only the holder of an X25519 private key can read.
 *
 * Layout: ephemeral public key (32) | salt (16) | AES-256-GCM ciphertext | tag (16). The key and nonce are derived from
 * the shared secret with HKDF-SHA-256, salted with the ephemeral key, the recipient and the box's random salt (modelled
 * on RFC 9180 base mode).
 *
 * An ephemeral key is reused for up to SHARED_BOXES_MAX boxes or SHARED_MS and then discarded, because key agreement is
 * 90% of the work and each message is sealed and opened twice. An attacker who compromises the sealing process within
 * that second can read that second's boxes, whose messages it has just handled in plaintext anyway.
 */
import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  createSecretKey,
  diffieHellman,
  generateKeyPairSync,
  type KeyObject,
} from 'node:crypto';
import { pooledRandomBytes } from './random-pool.ts';
import { shortHkdf } from './short-hkdf.ts';

const INFO = 'sealgate sealed box 1';
const PUBLIC_KEY_BYTES = 32;
const SALT_BYTES = 16; // 128 random bits never collide among the few boxes of one shared secret.
const TAG_BYTES = 16;
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const SHARED_BOXES_MAX = 256;
const SHARED_MS = 1000;
const OPENED_SECRETS_MAX = 64; // Covers the ephemeral keys currently being read. A miss costs 0.1 ms.
const SPKI_PREFIX = Buffer.from('302a300506032b656e032100', 'hex'); // RFC 8410 §4: SubjectPublicKeyInfo of X25519

export const BOX_OVERHEAD_BYTES = PUBLIC_KEY_BYTES + SALT_BYTES + TAG_BYTES;

function importX25519PublicKey(raw: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.concat([SPKI_PREFIX, raw]), format: 'der', type: 'spki' });
}

/** The raw 32 bytes of an X25519 public key. */
export function exportRawPublicKey(key: KeyObject): Buffer {
  const publicKey = key.type === 'private' ? createPublicKey(key) : key;
  return publicKey.export({ format: 'der', type: 'spki' }).subarray(SPKI_PREFIX.length);
}

/** A new X25519 key pair: PKCS#8 DER and raw public key. */
export function newBoxKey(): { privateKey: Buffer; publicKey: Buffer } {
  const pair = generateKeyPairSync('x25519');
  return {
    privateKey: pair.privateKey.export({ format: 'der', type: 'pkcs8' }),
    publicKey: exportRawPublicKey(pair.publicKey),
  };
}

export function importBoxPrivateKey(pkcs8: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
}

interface Agreement {
  readonly recipient: Buffer;
  readonly ephemeral: Buffer;
  readonly shared: Buffer;
  boxCount: number;
}

let agreement: Agreement | null = null;

function discard(current: Agreement): void {
  if (agreement === current) agreement = null;
  current.shared.fill(0);
}

function getAgreement(recipient: Uint8Array): Agreement {
  if (agreement?.recipient.equals(recipient) && agreement.boxCount < SHARED_BOXES_MAX) return agreement;
  const pair = generateKeyPairSync('x25519');
  const current: Agreement = {
    recipient: Buffer.from(recipient),
    ephemeral: exportRawPublicKey(pair.publicKey),
    shared: diffieHellman({ privateKey: pair.privateKey, publicKey: importX25519PublicKey(recipient) }),
    boxCount: 0,
  };
  if (agreement !== null) discard(agreement);
  agreement = current;
  setTimeout(discard, SHARED_MS, current).unref();
  return current;
}

// Returns a KeyObject, because with raw key bytes Node 24 internally throws and catches an exception, at 15 µs each.
function deriveKeyAndNonce(
  shared: Uint8Array,
  prefix: Uint8Array,
  recipient: Uint8Array,
): [KeyObject, Buffer] {
  const okm = shortHkdf(shared, Buffer.concat([prefix, recipient]), INFO, KEY_BYTES + NONCE_BYTES);
  return [createSecretKey(okm.subarray(0, KEY_BYTES)), okm.subarray(KEY_BYTES)];
}

export function sealToPublicKey(recipientPublicKey: Uint8Array, secret: Uint8Array): Buffer {
  const current = getAgreement(recipientPublicKey);
  current.boxCount += 1;
  const prefix = Buffer.concat([current.ephemeral, pooledRandomBytes(SALT_BYTES)]);
  const [key, nonce] = deriveKeyAndNonce(current.shared, prefix, recipientPublicKey);
  const cipher = createCipheriv('aes-256-gcm', key, nonce);
  return Buffer.concat([prefix, cipher.update(secret), cipher.final(), cipher.getAuthTag()]);
}

interface Opener {
  readonly publicKey: Buffer;
  /** Keyed by ephemeral key, oldest first. */
  readonly secrets: Map<string, Buffer>;
}

const openers = new WeakMap<KeyObject, Opener>();

function getOpener(privateKey: KeyObject): Opener {
  const opener = openers.get(privateKey) ?? { publicKey: exportRawPublicKey(privateKey), secrets: new Map() };
  openers.set(privateKey, opener);
  return opener;
}

function getSharedSecret(ephemeral: string, privateKey: KeyObject, { secrets }: Opener): Buffer {
  const cached = secrets.get(ephemeral);
  if (cached) return cached;
  const publicKey = importX25519PublicKey(Buffer.from(ephemeral, 'latin1'));
  const shared = diffieHellman({ privateKey, publicKey });
  secrets.set(ephemeral, shared);
  for (const [oldest, secret] of secrets) {
    if (secrets.size <= OPENED_SECRETS_MAX) break;
    secret.fill(0);
    secrets.delete(oldest);
  }
  return shared;
}

/** The secret that opens all boxes of one ephemeral key, and no others. */
export interface BoxSecret {
  readonly shared: Uint8Array;
  /** The raw public key that they are sealed to. */
  readonly recipient: Uint8Array;
}

/** A box's ephemeral key, as a map key. Throws if the box is truncated. */
export function readEphemeralKey(box: Uint8Array): string {
  if (box.length < BOX_OVERHEAD_BYTES) throw new RangeError('sealed box is truncated');
  return Buffer.from(box.buffer, box.byteOffset, PUBLIC_KEY_BYTES).toString('latin1');
}

/** If the box is not for this key, the result is a secret that opens nothing. */
export function deriveBoxSecret(privateKey: KeyObject, box: Uint8Array): BoxSecret {
  const opener = getOpener(privateKey);
  return { shared: getSharedSecret(readEphemeralKey(box), privateKey, opener), recipient: opener.publicKey };
}

/** Throws if the box is not for this key or was modified. */
export const openWithPrivateKey = (privateKey: KeyObject, box: Uint8Array): Buffer =>
  openWithSecret(deriveBoxSecret(privateKey, box), box);

/** Throws if the secret does not belong to this box, or the box was modified. */
export function openWithSecret({ shared, recipient }: BoxSecret, box: Uint8Array): Buffer {
  if (box.length < BOX_OVERHEAD_BYTES) throw new RangeError('sealed box is truncated');
  const prefix = box.subarray(0, PUBLIC_KEY_BYTES + SALT_BYTES);
  const [key, nonce] = deriveKeyAndNonce(shared, prefix, recipient);
  const tagOffset = box.length - TAG_BYTES;
  const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(box.subarray(tagOffset));
  return Buffer.concat([decipher.update(box.subarray(prefix.length, tagOffset)), decipher.final()]);
}
