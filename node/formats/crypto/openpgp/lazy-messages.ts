/** OpenPGP message operations for the workers of `protect`, which load the library with the first message that needs it. */
import { lazy } from '#node/platform/runtime/lazy.ts';

export const decryptAndVerifyInline = lazy(async () => (await import('./inline.ts')).decryptAndVerifyInline);
export const decryptAndVerifyToScratch = lazy(
  async () => (await import('./open.ts')).decryptAndVerifyToScratch,
);
export const verifyDetached = lazy(async () => (await import('./verify.ts')).verifyDetached);
export const encryptOpenPgpStream = lazy(async () => (await import('./encrypt.ts')).encryptOpenPgpStream);
export const signDetached = lazy(async () => (await import('./sign.ts')).signDetached);
