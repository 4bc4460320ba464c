/** The SHA-256 fingerprint of a token's wrapping key, formatted for comparing over the phone. */
import { createHash } from 'node:crypto';

const groupHexDigits = (hex: string): string => hex.match(/.{4}/g)!.join(' ');

export const keyFingerprint = (spki: Uint8Array): string =>
  groupHexDigits(createHash('sha256').update(spki).digest('hex'));

/** Normalises a fingerprint that was typed in. Returns null if it is invalid. */
export function parseFingerprint(text: string): string | null {
  const hex = text.replace(/[\s:]/g, '').toLowerCase();
  return /^[0-9a-f]{64}$/.test(hex) ? groupHexDigits(hex) : null;
}
