/** The browser and IP address of a sign-in. They are sealed to the mailbox key, so only the partner can read them. */
import type { KeyObject } from 'node:crypto';
import { z } from 'zod';
import { openWithPrivateKey, sealToPublicKey } from '#node/storage/spool/sealed-box.ts';

const schema = z.object({ browser: z.string(), peer: z.string() });

type SignInDetails = z.infer<typeof schema>;

export function sealSignIn(details: SignInDetails, publicKey: string): string {
  const text = Buffer.from(JSON.stringify(details));
  return sealToPublicKey(Buffer.from(publicKey, 'base64url'), text).toString('base64url');
}

/** Returns null for a sign-in to an earlier account with the same address. */
export function openSignIn(sealed: string, privateKey: KeyObject): SignInDetails | null {
  try {
    const text = openWithPrivateKey(privateKey, Buffer.from(sealed, 'base64url')).toString('utf8');
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
