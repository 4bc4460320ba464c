/** The SHA-256 of a token's wrapping key, as two people compare it on the telephone. */
import { createHash } from 'node:crypto';

const grouped = (hex: string): string => hex.match(/.{4}/g)!.join(' ');

/** Of a SubjectPublicKeyInfo. */
export const keyFingerprint = (spki: Uint8Array): string =>
  grouped(createHash('sha256').update(spki).digest('hex'));

/** In the same form, however it was typed; null: it is none. */
export function typedFingerprint(text: string): string | null {
  const hex = text.replace(/[\s:]/g, '').toLowerCase();
  return /^[0-9a-f]{64}$/.test(hex) ? grouped(hex) : null;
}
