/** OpenPGP key operations for the main thread of `protect`. The library takes 6 MB, so it is loaded on first use. */
import { lazy } from '#node/platform/runtime/lazy.ts';

export const certifyKey = lazy(async () => (await import('./certify-key.ts')).certifyKey);
export const describeKey = lazy(async () => (await import('./public-key.ts')).describeKey);
export const getMinimalKey = lazy(async () => (await import('./minimal-key.ts')).getMinimalKey);
export const replaceEncryptionSubkey = lazy(
  async () => (await import('./renew-key.ts')).replaceEncryptionSubkey,
);
export const withExtendedExpiry = lazy(async () => (await import('./renew-key.ts')).withExtendedExpiry);
export const revokeOpenPgpKey = lazy(async () => (await import('./renew-key.ts')).revokeOpenPgpKey);
