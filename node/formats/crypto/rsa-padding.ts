/**
 * Runs an RSA operation with a given padding, avoiding an overhead in Node.
 *
 * Given `{ key, padding }`, Node 24 throws and catches two native exceptions to find out that it is not a key object.
 * With cold caches they take longer than an RSA-3072 encryption itself (130 of 210 µs). Node reads `padding` from
 * whatever object it gets, so it is set on the key object for the duration of the call.
 */
import type { KeyObject } from 'node:crypto';

export function withPadding<T>(key: KeyObject, padding: number, operate: (key: KeyObject) => T): T {
  try {
    return operate(Object.assign(key, { padding }));
  } finally {
    Object.assign(key, { padding: undefined });
  }
}
