/**
 * Version 2 encrypted data (SEIPDv2, RFC 9580 §5.13.2) using OpenSSL's OCB and GCM. This is a hundred times faster than
 * the library's JavaScript OCB, which takes half a minute for 50 MB.
 *
 * Each chunk has a tag bound to its index, and a final tag covers the total length. So truncation and reordering are
 * detected.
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
import type { ChunkReader } from './chunks.ts';
import { OpenPgpError } from './openpgp-error.ts';

const VERSION = 2;
const SALT_BYTES = 32;
const TAG_BYTES = 16;
const CIPHER_OPTIONS = { authTagLength: TAG_BYTES };
const HEAD_BYTES = 4; // version, cipher, mode, chunk size
const CHUNK_OCTET = 12; // Encodes a chunk size of 256 KiB; all programs accept up to 4 MiB (§5.13.2).
const CHUNK_BYTES = 2 ** (CHUNK_OCTET + 6);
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
function deriveContext(head: Uint8Array, salt: Uint8Array, sessionKey: KeyObject): AeadContext {
  const bits = KEY_BITS[head[1] as number];
  const mode = MODES[head[2] as number];
  if (!bits || !mode || sessionKey.symmetricKeySize !== bits / 8)
    throw new OpenPgpError('malformed', 'session key does not match the cipher');
  const info = Buffer.concat([Buffer.from([0xc0 | enums.packet.symEncryptedIntegrityProtectedData]), head]);
  const ivBytes = mode.nonceBytes - 8;
  const derived = Buffer.from(hkdfSync('sha256', sessionKey, salt, info, bits / 8 + ivBytes));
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

export const aeadBodyBytes = (plainBytes: number): number =>
  HEAD_BYTES + SALT_BYTES + plainBytes + TAG_BYTES * (Math.ceil(plainBytes / CHUNK_BYTES) + 1);

/** Yields the packet body. */
export function* encryptAead(
  plain: ChunkReader,
  plainBytes: number,
  { cipher, aead }: { readonly cipher: number; readonly aead: number },
  sessionKey: KeyObject,
): Generator<Buffer> {
  const head = Buffer.from([VERSION, cipher, aead, CHUNK_OCTET]);
  const salt = randomBytes(SALT_BYTES);
  const context = deriveContext(head, salt, sessionKey);
  let index = 0;
  const seal = (chunk: Uint8Array, info: Buffer): Buffer[] => {
    const nonce = context.nonce(index++);
    const encryptor = createCipheriv(context.cipher as 'aes-256-ocb', context.key, nonce, CIPHER_OPTIONS);
    encryptor.setAAD(info, { plaintextLength: chunk.length });
    return [encryptor.update(chunk), encryptor.final(), encryptor.getAuthTag()];
  };
  yield Buffer.concat([head, salt]);
  for (const chunk of plain.blocks(plainBytes, CHUNK_BYTES)) yield* seal(chunk, context.info);
  yield* seal(new Uint8Array(0), finalAssociatedData(context, plainBytes));
}

/**
 * Yields plaintext that is not known to be complete until the generator has finished: the caller must store it without
 * looking at it. Throws `malformed` if the data is malformed or fails authentication.
 */
export function* decryptAead(body: ChunkReader, bodyBytes: number, sessionKey: KeyObject): Generator<Buffer> {
  const malformed = (): Error => new OpenPgpError('malformed', 'malformed or modified encrypted data');
  const chunksBytes = bodyBytes - aeadBodyBytes(0);
  if (chunksBytes < 0) throw malformed();
  const head = body.fill(Buffer.alloc(HEAD_BYTES));
  const chunkOctet = head[3] as number;
  if (head[0] !== VERSION || chunkOctet > CHUNK_OCTET_MAX) throw malformed();
  const context = deriveContext(head, body.fill(Buffer.alloc(SALT_BYTES)), sessionKey);
  let index = 0;
  const open = (sealed: Uint8Array, info: Buffer): Buffer[] => {
    const tagOffset = sealed.length - TAG_BYTES;
    if (tagOffset < 0) throw malformed();
    const nonce = context.nonce(index++);
    const decryptor = createDecipheriv(context.cipher as 'aes-256-ocb', context.key, nonce, CIPHER_OPTIONS);
    decryptor.setAAD(info, { plaintextLength: tagOffset }).setAuthTag(sealed.subarray(tagOffset));
    try {
      return [decryptor.update(sealed.subarray(0, tagOffset)), decryptor.final()];
    } catch {
      throw malformed();
    }
  };
  for (const sealed of body.blocks(chunksBytes, 2 ** (chunkOctet + 6) + TAG_BYTES))
    yield* open(sealed, context.info);
  open(body.fill(Buffer.alloc(TAG_BYTES)), finalAssociatedData(context, chunksBytes - index * TAG_BYTES));
}
