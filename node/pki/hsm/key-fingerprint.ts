/** The SHA-256 fingerprint of a token's wrapping key, formatted for comparing over the phone. */
import { createHash } from 'node:crypto';

const grouped = (hex: string): string => hex.match(/.{4}/g)!.join(' ');

export const keyFingerprint = (spki: Uint8Array): string =>
  grouped(createHash('sha256').update(spki).digest('hex'));

/** Normalises a fingerprint that was typed in. Returns null if it is invalid. */
export function typedFingerprint(text: string): string | null {
  const hex = text.replace(/[\s:]/g, '').toLowerCase();
  return /^[0-9a-f]{64}$/.test(hex) ? grouped(hex) : null;
}
