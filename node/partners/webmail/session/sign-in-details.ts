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

/** The order matters, since nearly every browser also claims to be Chrome or Safari. */
const BROWSERS = [
  [/\bEdgA?(?:iOS)?\//, 'Edge'],
  [/\bOPR\//, 'Opera'],
  [/\bSamsungBrowser\//, 'Samsung Internet'],
  [/\b(?:Firefox|FxiOS)\//, 'Firefox'],
  [/\b(?:Chrome|CriOS|Chromium)\//, 'Chrome'],
  [/\bVersion\/.*\bSafari\//, 'Safari'],
] as const;
const SYSTEMS = [
  [/\biPhone\b/, 'iPhone'],
  [/\biPad\b/, 'iPad'],
  [/\bAndroid\b/, 'Android'],
  [/\bWindows\b/, 'Windows'],
  [/\bMac OS X\b/, 'Mac'],
  [/\bCrOS\b/, 'ChromeOS'],
  [/\bLinux\b/, 'Linux'],
] as const;

/** The familiar browser and system names for a User-Agent; empty if unknown. */
export function parseUserAgent(userAgent: string): { readonly browser: string; readonly system: string } {
  const findName = (names: readonly (readonly [RegExp, string])[]): string =>
    names.find(([pattern]) => pattern.test(userAgent))?.[1] ?? '';
  return { browser: findName(BROWSERS), system: findName(SYSTEMS) };
}
