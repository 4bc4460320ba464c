/** Lazy wrappers for the OpenPGP library, which takes 6 MB and is loaded only when the first OpenPGP key is used. */
import { lazy } from '#node/platform/runtime/lazy.ts';

export const generateOpenPgpKeyPair = lazy(
  async () => (await import('./openpgp-keys.ts')).generateOpenPgpKeyPair,
);
export const importOpenPgpKey = lazy(async () => (await import('./openpgp-keys.ts')).importOpenPgpKey);
export const readOpenPgpSecret = lazy(async () => (await import('./openpgp-keys.ts')).readOpenPgpSecret);
export const exportLockedOpenPgpKey = lazy(
  async () => (await import('./openpgp-export.ts')).exportLockedOpenPgpKey,
);
export const addOpenPgpSubkey = lazy(async () => (await import('./openpgp-subkey.ts')).addOpenPgpSubkey);
export const toSigningKeyObject = lazy(
  async () => (await import('./openpgp-key-object.ts')).toSigningKeyObject,
);
export const decryptSessionKey = lazy(async () => (await import('./openpgp-session.ts')).decryptSessionKey);
export const computeSignatureValue = lazy(
  async () => (await import('./openpgp-signature.ts')).computeSignatureValue,
);
export const signInHsm = lazy(async () => (await import('./openpgp-in-hsm.ts')).signInHsm);
export const decryptSessionKeyInHsm = lazy(
  async () => (await import('./openpgp-in-hsm.ts')).decryptSessionKeyInHsm,
);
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
export const listHsmKeyParts = lazy(async () => (await import('./openpgp-in-hsm.ts')).listHsmKeyParts);
