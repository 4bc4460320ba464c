/** Helpers for RSA padding. */
import type { KeyObject } from 'node:crypto';
import type { HashName } from './key-operations/port.ts';

/**
 * Runs an RSA operation with a given padding, avoiding an overhead in Node.
 *
 * Given `{ key, padding }`, Node 24 throws and catches two native exceptions to find out that it is not a key object.
 * With cold caches they take longer than an RSA-3072 encryption itself (130 of 210 µs). Node reads `padding` from
 * whatever object it gets, so it is set on the key object for the duration of the call.
 */
export function withPadding<T>(key: KeyObject, padding: number, operation: (key: KeyObject) => T): T {
  try {
    return operation(Object.assign(key, { padding }));
  } finally {
    Object.assign(key, { padding: undefined });
  }
}

const hex = (text: string): Buffer => Buffer.from(text, 'hex');

/** The DigestInfo prefixes for making an RSA signature from a precomputed digest (RFC 8017 §9.2 note 1). */
export const DIGEST_INFO: Readonly<Record<HashName, Buffer>> = {
  sha1: hex('3021300906052b0e03021a05000414'),
  sha224: hex('302d300d06096086480165030402040500041c'),
  sha256: hex('3031300d060960864801650304020105000420'),
  sha384: hex('3041300d060960864801650304020205000430'),
  sha512: hex('3051300d060960864801650304020305000440'),
};
