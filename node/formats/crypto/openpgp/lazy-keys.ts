/** OpenPGP key operations for the main thread of `protect`. The library takes 6 MB, so it is loaded on first use. */
import { lazy } from '#node/platform/runtime/lazy.ts';

export const certifiedKey = lazy(async () => (await import('./certify-key.ts')).certifiedKey);
export const describeKey = lazy(async () => (await import('./public-key.ts')).describeKey);
export const minimalKey = lazy(async () => (await import('./minimal-key.ts')).minimalKey);
export const keyWithSubkey = lazy(async () => (await import('./renew-key.ts')).keyWithSubkey);
export const withExtendedExpiry = lazy(async () => (await import('./renew-key.ts')).withExtendedExpiry);
export const revokedKey = lazy(async () => (await import('./renew-key.ts')).revokedKey);
