/** Version 1 encrypted data (SEIPDv1, RFC 9580 §5.13.1) with AES: CFB mode, and a SHA-1 of the plaintext at the end. */
import { createCipheriv, createHash, type KeyObject, randomBytes, timingSafeEqual } from 'node:crypto';
import { BLOCK_BYTES_MAX, type ChunkReader } from './chunks.ts';
import { OpenPgpError } from './openpgp-error.ts';
import { TAG } from './packets.ts';

const VERSION = 1;
const BLOCK_BYTES = 16;
/** A random block, and its last two octets again. */
const PREFIX_BYTES = BLOCK_BYTES + 2;
const DIGEST_BYTES = 20;
const MDC_HEADER = Buffer.of(0xc0 | TAG.mdc, DIGEST_BYTES);
const MDC_BYTES = MDC_HEADER.length + DIGEST_BYTES;

export const cfbBodyBytes = (plainBytes: number): number => 1 + PREFIX_BYTES + plainBytes + MDC_BYTES;

const aesName = (key: KeyObject): string => `aes-${(key.symmetricKeySize as number) * 8}`;

/** Yields the packet body. */
export function* encryptCfb(plain: ChunkReader, plainBytes: number, key: KeyObject): Generator<Buffer> {
  const hash = createHash('sha1');
  const cipher = createCipheriv(`${aesName(key)}-cfb`, key, Buffer.alloc(BLOCK_BYTES));
  const prefix = randomBytes(PREFIX_BYTES);
  prefix.copyWithin(BLOCK_BYTES, BLOCK_BYTES - 2);
  hash.update(prefix);
  yield Buffer.concat([Buffer.of(VERSION), cipher.update(prefix)]);
  for (const block of plain.blocks(plainBytes, BLOCK_BYTES_MAX)) {
    hash.update(block);
    yield cipher.update(block);
  }
  yield cipher.update(Buffer.concat([MDC_HEADER, hash.update(MDC_HEADER).digest()]));
}

/**
 * Yields plaintext that is not authentic until the generator has finished: the caller must store it without looking at
 * it. Throws `malformed` at the end if the data was modified. The prefix is not checked early (§13.4).
 */
export function* decryptCfb(body: ChunkReader, bodyBytes: number, key: KeyObject): Generator<Buffer> {
  if (bodyBytes < cfbBodyBytes(0) || body.fill(Buffer.alloc(1))[0] !== VERSION)
    throw new OpenPgpError('malformed', 'malformed encrypted data');
  const sizeBytes = bodyBytes - 1;
  const hash = createHash('sha1');
  const digest: Buffer[] = [];
  let offset = 0;
  for (const segment of decryptSegments(body, sizeBytes, key)) {
    const toSegmentOffset = (position: number): number => Math.max(0, position - offset);
    hash.update(segment.subarray(0, toSegmentOffset(sizeBytes - DIGEST_BYTES)));
    if (offset + segment.length > sizeBytes - DIGEST_BYTES)
      digest.push(segment.subarray(toSegmentOffset(sizeBytes - DIGEST_BYTES)));
    yield segment.subarray(toSegmentOffset(PREFIX_BYTES), toSegmentOffset(sizeBytes - MDC_BYTES));
    offset += segment.length;
  }
  if (!timingSafeEqual(hash.digest(), Buffer.concat(digest)))
    throw new OpenPgpError('malformed', 'modified encrypted data');
}

/**
 * The key stream of CFB is the encryption of the preceding ciphertext block. OpenSSL computes it one block at a time; in
 * ECB mode it handles several at once, which is three times as fast.
 */
function* decryptSegments(ciphertext: ChunkReader, sizeBytes: number, key: KeyObject): Generator<Buffer> {
  const ecb = createCipheriv(`${aesName(key)}-ecb`, key, null).setAutoPadding(false);
  const roundUpToBlock = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
  // Holds the preceding block (initially the zero IV), followed by the current segment.
  const window = Buffer.alloc(BLOCK_BYTES + roundUpToBlock(Math.min(BLOCK_BYTES_MAX, sizeBytes)));
  const segment = window.subarray(BLOCK_BYTES);
  for (let remaining = sizeBytes; remaining > 0; remaining -= BLOCK_BYTES_MAX) {
    const { length } = ciphertext.fill(segment.subarray(0, remaining));
    const plain = ecb.update(window.subarray(0, roundUpToBlock(length)));
    xorInto(asInt32Array(plain), asInt32Array(segment));
    window.copyWithin(0, -BLOCK_BYTES);
    yield plain.subarray(0, length);
  }
}

const asInt32Array = ({ buffer, byteOffset, length }: Buffer): Int32Array =>
  new Int32Array(buffer, byteOffset, length / 4);

/** The length is a multiple of four. */
function xorInto(target: Int32Array, source: Int32Array): void {
  for (let i = 0; i < target.length; i += 4) {
    target[i]! ^= source[i]!;
    target[i + 1]! ^= source[i + 1]!;
    target[i + 2]! ^= source[i + 2]!;
    target[i + 3]! ^= source[i + 3]!;
  }
}
