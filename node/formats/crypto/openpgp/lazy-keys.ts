/** OpenPGP key operations for `protect`. The library takes 6 MB, so it is loaded on first use. */
import { lazy } from '#node/platform/runtime/lazy.ts';

export const certifyKey = lazy(async () => (await import('./certify-key.ts')).certifyKey);
export const describeKey = lazy(async () => (await import('./public-key.ts')).describeKey);
export const getMinimalKey = lazy(async () => (await import('./minimal-key.ts')).getMinimalKey);
export const replaceEncryptionSubkey = lazy(
  async () => (await import('./renew-key.ts')).replaceEncryptionSubkey,
);
export const withExtendedExpiry = lazy(async () => (await import('./renew-key.ts')).withExtendedExpiry);
export const revokeOpenPgpKey = lazy(async () => (await import('./renew-key.ts')).revokeOpenPgpKey);
export const importPublicKeys = lazy(async () => (await import('./public-key.ts')).importPublicKeys);
export const filterUserIds = lazy(async () => (await import('./filter-user-ids.ts')).filterUserIds);
export const mergeKey = lazy(async () => (await import('./merge-key.ts')).mergeKey);
export const withRevocation = lazy(async () => (await import('./merge-key.ts')).withRevocation);
