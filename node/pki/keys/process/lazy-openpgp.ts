/** Lazy wrappers for the OpenPGP library, which takes 6 MB and is loaded only when the first OpenPGP key is used. */
import { lazy } from '#node/platform/runtime/lazy.ts';

export const makeOpenPgpKey = lazy(async () => (await import('./openpgp-keys.ts')).makeOpenPgpKey);
export const importOpenPgpKey = lazy(async () => (await import('./openpgp-keys.ts')).importOpenPgpKey);
export const readOpenPgpSecret = lazy(async () => (await import('./openpgp-keys.ts')).readOpenPgpSecret);
export const lockedOpenPgpKey = lazy(async () => (await import('./openpgp-keys.ts')).lockedOpenPgpKey);
export const extendedOpenPgpKey = lazy(async () => (await import('./openpgp-keys.ts')).extendedOpenPgpKey);
export const keyObjectOf = lazy(async () => (await import('./openpgp-key-object.ts')).keyObjectOf);
export const sessionKeyOf = lazy(async () => (await import('./openpgp-session.ts')).sessionKeyOf);
export const signatureValue = lazy(async () => (await import('./openpgp-key-object.ts')).signatureValue);
export const signInHsm = lazy(async () => (await import('./openpgp-in-hsm.ts')).signInHsm);
export const sessionKeyInHsm = lazy(async () => (await import('./openpgp-in-hsm.ts')).sessionKeyInHsm);
export const testOpenPgpInHsm = lazy(async () => (await import('./openpgp-in-hsm.ts')).testOpenPgpInHsm);
export const generateOpenPgpInHsm = lazy(
  async () => (await import('./openpgp-into-hsm.ts')).generateOpenPgpInHsm,
);
export const extendOpenPgpInHsm = lazy(
  async () => (await import('./openpgp-into-hsm.ts')).extendOpenPgpInHsm,
);
export const importOpenPgpIntoHsm = lazy(
  async () => (await import('./openpgp-into-hsm.ts')).importOpenPgpIntoHsm,
);
