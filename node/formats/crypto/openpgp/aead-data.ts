/**
 * Version 2 encrypted data (SEIPDv2, RFC 9580 §5.13.2) using OpenSSL's OCB and GCM. This is a hundred times faster than
 * the library's JavaScript OCB, which takes half a minute for 50 MB.
 *
 * Each chunk has a tag bound to its index, and a final tag covers the total length. Nothing is returned until all tags
 * are verified, so truncation and reordering are detected.
 */
import {
  type CipherGCMTypes,
  type CipherOCBTypes,
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import { enums } from 'openpgp';

const VERSION = 2;
const SALT_BYTES = 32;
const TAG_BYTES = 16;
const CIPHER_OPTIONS = { authTagLength: TAG_BYTES };
const HEAD_BYTES = 4; // version, cipher, mode, chunk size
const CHUNK_OCTET = 12; // 256 KiB; all programs take up to 4 MiB (§5.13.2).
const CHUNK_OCTET_MAX = 16;

interface Mode {
  readonly name: 'ocb' | 'gcm';
  readonly nonceBytes: number;
}

/** OpenSSL has no EAX, so that is left to the library. */
const MODES: Readonly<Record<number, Mode>> = {
  [enums.aead.ocb]: { name: 'ocb', nonceBytes: 15 },
  [enums.aead.gcm]: { name: 'gcm', nonceBytes: 12 },
};

const KEY_BITS: Readonly<Record<number, 128 | 192 | 256>> = {
  [enums.symmetric.aes128]: 128,
  [enums.symmetric.aes192]: 192,
  [enums.symmetric.aes256]: 256,
};

export const hasNativeAead = (cipher: number, aead: number): boolean => cipher in KEY_BITS && aead in MODES;

interface AeadContext {
  readonly cipher: CipherOCBTypes | CipherGCMTypes;
  readonly key: KeyObject;
  nonce(index: number): Buffer;
  readonly info: Buffer;
}

/** §5.13.2: message key and initialization vector from the session key and the packet's salt. */
function deriveContext(head: Uint8Array, salt: Uint8Array, sessionKey: Uint8Array): AeadContext {
  const bits = KEY_BITS[head[1] as number];
  const mode = MODES[head[2] as number];
  if (!bits || !mode || sessionKey.length !== bits / 8)
    throw new Error('session key does not fit the cipher');
  const info = Buffer.concat([Buffer.from([0xc0 | enums.packet.symEncryptedIntegrityProtectedData]), head]);
  const ivBytes = mode.nonceBytes - 8;
  const derived = Buffer.from(
    hkdfSync('sha256', createSecretKey(sessionKey), salt, info, bits / 8 + ivBytes),
  );
  return {
    cipher: `aes-${bits}-${mode.name}`,
    key: createSecretKey(derived.subarray(0, bits / 8)),
    nonce(index) {
      const nonce = Buffer.alloc(mode.nonceBytes);
      derived.copy(nonce, 0, bits / 8);
      nonce.writeBigUInt64BE(BigInt(index), ivBytes);
      return nonce;
    },
    info,
  };
}

/** The additional data of the final tag, which includes the total plaintext length. */
function finalAssociatedData({ info }: AeadContext, plainBytes: number): Buffer {
  const total = Buffer.alloc(8);
  total.writeBigUInt64BE(BigInt(plainBytes));
  return Buffer.concat([info, total]);
}

/** Returns the packet body in chunks. */
export function encryptAead(
  plain: Uint8Array,
  cipher: number,
  aead: number,
  sessionKey: Uint8Array,
): Buffer[] {
  const head = Buffer.from([VERSION, cipher, aead, CHUNK_OCTET]);
  const salt = randomBytes(SALT_BYTES);
  const context = deriveContext(head, salt, sessionKey);
  const pieces: Buffer[] = [head, salt];
  const seal = (index: number, chunk: Uint8Array, info: Buffer): void => {
    const nonce = context.nonce(index);
    const encryptor = createCipheriv(context.cipher as 'aes-256-ocb', context.key, nonce, CIPHER_OPTIONS);
    encryptor.setAAD(info, { plaintextLength: chunk.length });
    pieces.push(encryptor.update(chunk), encryptor.final(), encryptor.getAuthTag());
  };
  const chunkBytes = 2 ** (CHUNK_OCTET + 6);
  let index = 0;
  for (let at = 0; at < plain.length; at += chunkBytes) {
    seal(index, plain.subarray(at, at + chunkBytes), context.info);
    index += 1;
  }
  seal(index, new Uint8Array(0), finalAssociatedData(context, plain.length));
  return pieces;
}

/** Throws if the data is malformed or fails authentication. */
export function decryptAead(body: Uint8Array, sessionKey: Uint8Array): Buffer {
  const head = body.subarray(0, HEAD_BYTES);
  const chunkOctet = head[3] as number;
  const dataAt = HEAD_BYTES + SALT_BYTES;
  if (head[0] !== VERSION || chunkOctet > CHUNK_OCTET_MAX || body.length < dataAt + TAG_BYTES) {
    throw new Error('malformed encrypted data');
  }
  const context = deriveContext(head, body.subarray(HEAD_BYTES, dataAt), sessionKey);
  const open = (index: number, sealed: Uint8Array, info: Buffer): Buffer => {
    const split = sealed.length - TAG_BYTES;
    if (split < 0) throw new Error('chunk cut off');
    const nonce = context.nonce(index);
    const decryptor = createDecipheriv(context.cipher as 'aes-256-ocb', context.key, nonce, CIPHER_OPTIONS);
    decryptor.setAAD(info, { plaintextLength: split }).setAuthTag(sealed.subarray(split));
    return Buffer.concat([decryptor.update(sealed.subarray(0, split)), decryptor.final()]);
  };
  const end = body.length - TAG_BYTES;
  const sealedBytes = 2 ** (chunkOctet + 6) + TAG_BYTES;
  const chunks: Buffer[] = [];
  for (let at = dataAt; at < end; at += sealedBytes) {
    chunks.push(open(chunks.length, body.subarray(at, Math.min(at + sealedBytes, end)), context.info));
  }
  const plain = Buffer.concat(chunks);
  open(chunks.length, body.subarray(end), finalAssociatedData(context, plain.length));
  return plain;
}
