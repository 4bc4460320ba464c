/** From where a partner signed in, for the partner alone: sealed to the mailbox, so that no server keeps it readable. */
import type { KeyObject } from 'node:crypto';
import { z } from 'zod';
import { openWithPrivateKey, sealToPublicKey } from '#node/storage/spool/sealed-box.ts';

const schema = z.object({ browser: z.string(), peer: z.string() });

type SignInDetails = z.infer<typeof schema>;

export function sealSignIn(facts: SignInDetails, publicKey: string): string {
  const text = Buffer.from(JSON.stringify(facts));
  return sealToPublicKey(Buffer.from(publicKey, 'base64url'), text).toString('base64url');
}

/** Null: of an earlier account at the same address. */
export function openSignIn(sealed: string, privateKey: KeyObject): SignInDetails | null {
  try {
    const text = openWithPrivateKey(privateKey, Buffer.from(sealed, 'base64url')).toString('utf8');
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/** In this order: nearly every browser says that it is Chrome or Safari, too. */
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

/** What a browser calls itself, in words that its user knows; empty where we do not. */
export function browserNames(userAgent: string): { readonly browser: string; readonly system: string } {
  const nameIn = (names: readonly (readonly [RegExp, string])[]): string =>
    names.find(([form]) => form.test(userAgent))?.[1] ?? '';
  return { browser: nameIn(BROWSERS), system: nameIn(SYSTEMS) };
}
