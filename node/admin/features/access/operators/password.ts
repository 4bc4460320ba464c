/**
 * Operator passwords: argon2id (RFC 9106) in PHC string format, `$argon2id$v=19$m=…,t=…,p=…$salt$hash`.
 *
 * Verification runs in the libuv pool, at most VERIFY_CONCURRENCY at a time, so that a flood of sign-ins uses bounded
 * memory.
 */
import { argon2, randomBytes, randomInt, timingSafeEqual } from 'node:crypto';

/** RFC 9106 §4, second recommended option. About 200 ms. */
const MEMORY_KIB = 65_536;
const PASSES = 3;
const LANES = 4;
const SALT_BYTES = 16;
const TAG_BYTES = 32;
const VERIFY_CONCURRENCY = 2; // 2 × 64 MiB at most.
const VERIFY_WAITING_MAX = 50; // With a longer queue, users would give up before being served.

export const PASSWORD_CHARS_MIN = 12; // NIST SP 800-63B-4 §3.1.1 requires 15 without 2FA and 8 with it; we add lockout.
export const PASSWORD_CHARS_MAX = 256;

interface Cost {
  readonly memory: number;
  readonly passes: number;
  readonly parallelism: number;
}

let runningCount = 0;
const waiters: (() => void)[] = [];

async function argon2Hash(
  password: string,
  salt: Uint8Array,
  length: number,
  cost: Cost,
): Promise<Uint8Array> {
  if (runningCount >= VERIFY_CONCURRENCY) {
    if (waiters.length >= VERIFY_WAITING_MAX) {
      throw Object.assign(new Error('too many concurrent sign-ins'), { code: 'busy' });
    }
    await new Promise<void>((resolve) => waiters.push(resolve));
  } else runningCount += 1;
  try {
    return await new Promise((resolve, reject) => {
      // The same password typed on another keyboard must yield the same bytes (RFC 8265 §4.2).
      const message = password.normalize('NFC');
      argon2('argon2id', { message, nonce: salt, tagLength: length, ...cost }, (error, tag) =>
        error ? reject(error) : resolve(tag),
      );
    });
  } finally {
    const next = waiters.shift();
    if (next) next();
    else runningCount -= 1;
  }
}

const toUnpaddedBase64 = (bytes: Uint8Array): string =>
  Buffer.from(bytes).toString('base64').replace(/=+$/, '');

const formatPhc = (salt: Uint8Array, tag: Uint8Array): string =>
  `$argon2id$v=19$m=${MEMORY_KIB},t=${PASSES},p=${LANES}$${toUnpaddedBase64(salt)}$${toUnpaddedBase64(tag)}`;

export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(SALT_BYTES);
  const cost = { memory: MEMORY_KIB, passes: PASSES, parallelism: LANES };
  const tag = await argon2Hash(password, salt, TAG_BYTES, cost);
  return formatPhc(salt, tag);
}

const PHC_PATTERN =
  /^\$argon2id\$v=19\$m=(\d{1,7}),t=(\d{1,2}),p=(\d{1,2})\$([A-Za-z0-9+/]{11,86})\$([A-Za-z0-9+/]{22,86})$/;

/** A hash that matches no password, with the usual cost. Unknown accounts are checked against it. */
export const NO_PASSWORD_HASH = formatPhc(randomBytes(SALT_BYTES), randomBytes(TAG_BYTES));

/** Returns false for a wrong password. Throws for an unsupported PHC string, and with `code: busy` under overload. */
export async function passwordMatches(password: string, phc: string): Promise<boolean> {
  const match = PHC_PATTERN.exec(phc);
  if (!match) throw new Error('not an argon2id PHC string');
  const [, m, t, p, salt = '', tag = ''] = match;
  const expected = Buffer.from(tag, 'base64');
  const cost = { memory: Number(m), passes: Number(t), parallelism: Number(p) };
  const actual = await argon2Hash(password, Buffer.from(salt, 'base64'), expected.length, cost);
  return timingSafeEqual(actual, expected);
}

/** Omits look-alike characters. 7 groups of 4 from 31 characters give 138 bits. */
const READABLE_ALPHABET = 'abcdefghjkmnpqrstuvwxyz23456789';
const GROUPS = 7;
const GROUP_CHARS = 4;

/** A password that can be read aloud and typed from paper: `kq7m-2xhd-…`. */
export function generateReadablePassword(groups = GROUPS): string {
  const randomCharacter = () => READABLE_ALPHABET[randomInt(READABLE_ALPHABET.length)];
  const randomGroup = (): string => Array.from({ length: GROUP_CHARS }, randomCharacter).join('');
  return Array.from({ length: groups }, randomGroup).join('-');
}
