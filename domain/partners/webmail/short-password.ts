/**
 * A short initial password. It is easy to dictate, and too weak to encrypt anything: only a gateway verifies it, and counts
 * the guesses (domain/partners/one-time-code.ts).
 */
import { normalizePassword } from '#domain/partners/pdf/password-form.ts';

export const SHORT_PASSWORD_DIGITS = 10;

export function isShortPassword(input: string): boolean {
  const digits = normalizePassword(input, true);
  return digits.length === SHORT_PASSWORD_DIGITS && /^\d+$/.test(digits);
}
