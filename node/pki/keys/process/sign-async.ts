/** Signs in libuv's thread pool, which keeps the event loop free and uses several cores. */
import { type KeyObject, type SignKeyObjectInput, sign } from 'node:crypto';

/**
 * A bare key signs with PKCS#1 v1.5 (RSA) or in DER (EC). Prefer it: with options, Node 24 internally throws and
 * catches two exceptions.
 */
export function signAsync(
  hash: string | null,
  data: Uint8Array,
  key: KeyObject | SignKeyObjectInput,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    sign(hash, data, key, (error, signature) => (error ? reject(error) : resolve(signature)));
  });
}
