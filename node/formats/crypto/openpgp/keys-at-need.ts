/** Work on OpenPGP keys for the main thread of `protect`. The library takes 6 MB, and is loaded with the first key. */
import { atNeed } from '#node/platform/runtime/at-need.ts';

export const certifiedKey = atNeed(async () => (await import('./certify-key.ts')).certifiedKey);
export const describeKey = atNeed(async () => (await import('./public-key.ts')).describeKey);
export const keyWithSubkey = atNeed(async () => (await import('./renew-key.ts')).keyWithSubkey);
export const prolongedKey = atNeed(async () => (await import('./renew-key.ts')).prolongedKey);
