/** TOTP (RFC 6238) with the parameters that every authenticator app supports: SHA-1, six digits, 30 seconds. */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';

const SECRET_BYTES = 20; // RFC 4226 §4 recommends the length of the digest.
const DIGITS = 6;
export const TOTP_STEP_MS = 30_000;
/** One step back for network delay (RFC 6238 §5.2), and one ahead for a phone whose clock runs fast. */
const STEP_WINDOW = [0, -1, 1] as const;
const BASE32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'; // RFC 4648 §6

function encodeBase32(bytes: Uint8Array): string {
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return (bits.match(/.{5}/g) ?? []).map((group) => BASE32[Number.parseInt(group, 2)]).join('');
}

function decodeBase32(text: string): Buffer {
  const bits = [...text].map((character) => BASE32.indexOf(character).toString(2).padStart(5, '0')).join('');
  return Buffer.from((bits.match(/.{8}/g) ?? []).map((group) => Number.parseInt(group, 2)));
}

/** Returns Base32, which apps accept as typed input. */
export function newTotpSecret(): string {
  return encodeBase32(randomBytes(SECRET_BYTES));
}

/** The content of the QR code (github.com/google/google-authenticator/wiki/Key-Uri-Format). */
export function totpUri(secret: string, issuer: string, account: string): string {
  const label = [issuer, account].map((part) => encodeURIComponent(part.replaceAll(':', ' '))).join(':');
  return `otpauth://totp/${label}?secret=${secret}&issuer=${encodeURIComponent(issuer)}`;
}

/** The code for one 30-second step (RFC 4226 §5.3). */
export function totpCode(secret: string, step: number): string {
  const key = decodeBase32(secret);
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(step));
  const digest = createHmac('sha1', key).update(counter).digest();
  const offset = (digest.at(-1) ?? 0) & 0x0f;
  const truncated = digest.readUInt32BE(offset) & 0x7fff_ffff;
  return String(truncated % 10 ** DIGITS).padStart(DIGITS, '0');
}

export const looksLikeTotp = (input: string): boolean => input.replace(/\s/g, '').length === DIGITS;

/**
 * Returns the step that the code belongs to, or null. Only steps after `usedStep` count, so each code works once (RFC
 * 6238 §5.2).
 */
export function findTotpStep(secret: string, input: string, usedStep: number, nowMs: number): number | null {
  const code = Buffer.from(input.replace(/\s/g, ''));
  if (code.length !== DIGITS) return null;
  const currentStep = Math.floor(nowMs / TOTP_STEP_MS);
  const found = STEP_WINDOW.map((offset) => currentStep + offset).find(
    (step) => step > usedStep && timingSafeEqual(Buffer.from(totpCode(secret, step)), code),
  );
  return found ?? null;
}
