/**
 * HKDF-SHA-256 (RFC 5869) for the short inputs of a sealed box, built on OpenSSL's one-shot hash.
 *
 * It is equivalent to `hkdfSync`, which creates native objects and an OpenSSL context on every call. At four calls per
 * message, that costs more than encrypting the message.
 */
import { hash } from 'node:crypto';

const BLOCK_BYTES = 64; // The block size of SHA-256.
const HASH_BYTES = 32;
const TEXT_BYTES_MAX = 128;
const INNER_PAD = 0x36;
const OUTER_PAD = 0x5c; // RFC 2104 §2

/** Zeroed after each use. */
const scratch = Buffer.alloc(BLOCK_BYTES + TEXT_BYTES_MAX);

/** Binary strings (one character per byte) are used throughout, since a Buffer result costs three times as much. */
const sha256 = (bytes: Uint8Array): string => hash('sha256', bytes, 'binary');

function hashWithPad(key: string, pad: number, text: string): string {
  if (text.length > TEXT_BYTES_MAX)
    throw new RangeError(`input of ${text.length} bytes is too long for a short HKDF`);
  for (let offset = 0; offset < BLOCK_BYTES; offset++)
    scratch[offset] = (offset < key.length ? key.charCodeAt(offset) : 0) ^ pad;
  for (let offset = 0; offset < text.length; offset++)
    scratch[BLOCK_BYTES + offset] = text.charCodeAt(offset);
  return sha256(scratch.subarray(0, BLOCK_BYTES + text.length));
}

/** `key` must be at most one block. */
const hmac = (key: string, text: string): string =>
  hashWithPad(key, OUTER_PAD, hashWithPad(key, INNER_PAD, text));

const toBinaryString = (bytes: Uint8Array): string => Reflect.apply(String.fromCharCode, null, bytes);

/** `secret` must be at most 128 bytes, and `info` at most 95 ASCII characters. */
export function shortHkdf(secret: Uint8Array, salt: Uint8Array, info: string, sizeBytes: number): Buffer {
  const key = hmac(salt.length > BLOCK_BYTES ? sha256(salt) : toBinaryString(salt), toBinaryString(secret));
  const output = Buffer.alloc(sizeBytes);
  let block = '';
  for (let offset = 0; offset < sizeBytes; offset += HASH_BYTES) {
    block = hmac(key, `${block}${info}${String.fromCharCode(offset / HASH_BYTES + 1)}`);
    output.write(block, offset, 'latin1');
  }
  scratch.fill(0);
  return output;
}
