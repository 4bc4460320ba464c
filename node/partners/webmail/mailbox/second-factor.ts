/** A partner's second factors: an authenticator app, passkeys and recovery codes. */
import { type KeyObject, timingSafeEqual } from 'node:crypto';
import { z } from 'zod';
import { passkeySchema } from '#node/platform/auth/passkey.ts';
import { recoveryDigest } from '#node/platform/auth/recovery-codes.ts';
import { findTotpStep } from '#node/platform/auth/totp.ts';
import { openWithPrivateKey, sealToPublicKey } from '#node/storage/spool/sealed-box.ts';

const schema = z.object({
  v: z.literal(1),
  app: z.object({ secret: z.string(), atMs: z.number(), usedStep: z.number() }).nullable(),
  /** A passkey works only at the URL where it was created. Without `url`, that is the common one. */
  passkeys: z.array(passkeySchema.extend({ url: z.string().optional() })).max(10),
  /** The SHA-256 of each unused recovery code. */
  recovery: z.array(z.string()),
});

/** A storage format, sealed to the mailbox key. Fields may only be added. */
export type SecondFactor = Readonly<z.infer<typeof schema>>;

export const NO_SECOND_FACTOR: SecondFactor = { v: 1, app: null, passkeys: [], recovery: [] };

export const hasSecondFactor = ({ app, passkeys }: SecondFactor): boolean =>
  app !== null || passkeys.length > 0;

/** Returns null if no factor is set up. */
export function sealSecondFactor(factor: SecondFactor, publicKey: string): string | null {
  if (!hasSecondFactor(factor)) return null;
  const text = Buffer.from(JSON.stringify(factor));
  return sealToPublicKey(Buffer.from(publicKey, 'base64url'), text).toString('base64url');
}

/** Throws if it is damaged, so corrupting it cannot bypass two-factor authentication. */
export function openSecondFactor(sealed: string | null, privateKey: KeyObject): SecondFactor {
  if (sealed === null) return NO_SECOND_FACTOR;
  const text = openWithPrivateKey(privateKey, Buffer.from(sealed, 'base64url')).toString('utf8');
  return schema.parse(JSON.parse(text));
}

/** Returns the factor with this app code or recovery code used up, or null if the code is invalid. */
export function consumeCode(factor: SecondFactor, code: string, nowMs: number): SecondFactor | null {
  const { app, recovery } = factor;
  const step = app && findTotpStep(app.secret, code, app.usedStep, nowMs);
  if (app && step !== null) return { ...factor, app: { ...app, usedStep: step } };
  const digest = Buffer.from(recoveryDigest(code));
  const remaining = recovery.filter((storedDigest) => !timingSafeEqual(Buffer.from(storedDigest), digest));
  return remaining.length < recovery.length ? { ...factor, recovery: remaining } : null;
}
