/** A signature in libuv's pool: the event loop goes on meanwhile, and both cores sign. */
import { type KeyObject, type SignKeyObjectInput, sign } from 'node:crypto';

/** A bare key signs by PKCS#1 v1.5 if it is RSA, and in DER if it is EC. With options Node 24 throws and catches two exceptions. */
export function signAsync(
  hash: string | null,
  data: Uint8Array,
  key: KeyObject | SignKeyObjectInput,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    sign(hash, data, key, (error, signature) => (error ? reject(error) : resolve(signature)));
  });
}
