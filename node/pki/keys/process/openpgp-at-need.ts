/** What `keys` does with the OpenPGP library, which takes 6 MB: it is loaded with the first OpenPGP key. */
import { atNeed } from '#node/platform/runtime/at-need.ts';

export const makeOpenPgpKey = atNeed(async () => (await import('./openpgp-make.ts')).makeOpenPgpKey);
export const importOpenPgpKey = atNeed(async () => (await import('./openpgp-make.ts')).importOpenPgpKey);
export const readOpenPgpSecret = atNeed(async () => (await import('./openpgp-make.ts')).readOpenPgpSecret);
export const lockedOpenPgpKey = atNeed(async () => (await import('./openpgp-export.ts')).lockedOpenPgpKey);
export const keyObjectOf = atNeed(async () => (await import('./openpgp-key-object.ts')).keyObjectOf);
export const sessionKeyOf = atNeed(async () => (await import('./openpgp-session.ts')).sessionKeyOf);
export const signatureValue = atNeed(async () => (await import('./openpgp-signing.ts')).signatureValue);
