/**
 * Generates PDF passwords that can be read out over the phone, and validates user-chosen ones. The caller
 * supplies the random bytes.
 */

import { saslPrep } from './saslprep.ts';

export const PASSWORD_FORMS = ['digits', 'groups', 'words'] as const;
export type PasswordForm = (typeof PASSWORD_FORMS)[number];

export const PASSWORD_BITS_MIN = 80;
export const PASSWORD_BITS_MAX = 256;

/** PDF readers ignore any further bytes of a password (ISO 32000-2 §7.6.4.3.3, ISO 32000-1 §7.6.3.3). */
export const passwordBytesMax = (encryption: 'aes-256' | 'aes-128'): number =>
  encryption === 'aes-256' ? 127 : 32;

/**
 * A PDF needs the exact password. Digits survive a phone call, since they have no case or hyphens and one name in every
 * language. Using two bytes per digit limits the bias to one part in 10,000.
 */
const BITS_PER_DIGIT = 3.32;
const BYTES_PER_DIGIT = 2;
const SPOKEN_DIGITS = 5;

/** Crockford's alphabet: five bits per character, and no letter that can be mistaken for a digit. */
const GROUP_LETTERS = '0123456789abcdefghjkmnpqrstvwxyz';
const BITS_PER_LETTER = 5;
const GROUP_LENGTH = 4;

/** Proquints (Wilkerson 2009, arXiv:0901.4016): two bytes per pronounceable five-letter word. */
const CONSONANTS = 'bdfghjklmnprstvz';
const VOWELS = 'aiou';
const WORD_BYTES = 2;

/** The number of random bytes needed for a password of at least `bits` bits. */
export function randomBytesNeeded(form: PasswordForm, bits: number): number {
  if (form === 'digits')
    return BYTES_PER_DIGIT * SPOKEN_DIGITS * Math.ceil(bits / BITS_PER_DIGIT / SPOKEN_DIGITS);
  if (form === 'words') return Math.ceil(bits / 8 / WORD_BYTES) * WORD_BYTES;
  return Math.ceil(bits / BITS_PER_LETTER / GROUP_LENGTH) * GROUP_LENGTH; // One byte per letter.
}

/**
 * `random` must have `randomBytesNeeded` bytes. Digits: `4821390577120064598831706`; groups: `k7qm-2xwd-9hta-0vbe`;
 * words: `lusab-babad-gutih-tugad-hapol`.
 */
export function generatePassword(form: PasswordForm, random: Uint8Array): string {
  if (form === 'digits') {
    const pairs = Array.from({ length: random.length / 2 }, (_, i) => random.subarray(2 * i, 2 * i + 2));
    return pairs.map(([high = 0, low = 0]) => ((high << 8) | low) % 10).join('');
  }
  const parts: string[] = [];
  if (form === 'words') {
    for (let offset = 0; offset < random.length; offset += WORD_BYTES)
      parts.push(toProquint(random[offset]!, random[offset + 1]!));
  } else {
    for (let offset = 0; offset < random.length; offset += GROUP_LENGTH) {
      const bytes = [...random.subarray(offset, offset + GROUP_LENGTH)];
      parts.push(bytes.map((byte) => GROUP_LETTERS[byte & 31]).join(''));
    }
  }
  return parts.join('-');
}

function toProquint(high: number, low: number): string {
  const n = (high << 8) | low;
  const consonant = (shift: number): string => CONSONANTS[(n >> shift) & 15]!;
  const vowel = (shift: number): string => VOWELS[(n >> shift) & 3]!;
  return consonant(12) + vowel(10) + consonant(6) + vowel(4) + consonant(0);
}

const GENERATED_FORMS = [
  /^(?:\d[\s-]*){25,}$/,
  new RegExp(`^[${GROUP_LETTERS}]{${GROUP_LENGTH}}(?:[\\s-]+[${GROUP_LETTERS}]{${GROUP_LENGTH}}){3,}$`, 'i'),
  new RegExp(`^(?:(?:[${CONSONANTS}][${VOWELS}]){2}[${CONSONANTS}][\\s-]*){5,}$`, 'i'),
];

/** Whether the input has one of the forms of `generatePassword`, with at least PASSWORD_BITS_MIN bits. */
export const looksGenerated = (input: string): boolean =>
  GENERATED_FORMS.some((form) => form.test(input.replace(/\p{Cf}/gu, '').trim()));

/** Groups a numeric password for reading out (`48213 90577 12006`). Returns null for any other password. */
export function groupDigits(password: string): string | null {
  if (!/^\d+$/.test(password) || password.length % SPOKEN_DIGITS !== 0) return null;
  return (password.match(/\d{5}/g) ?? []).join(' ');
}

/** The length of a generated password, including hyphens. */
export function generatedLength(form: PasswordForm, bits: number): number {
  return generatePassword(form, new Uint8Array(randomBytesNeeded(form, bits))).length;
}

/** `odd-character`: a PDF password cannot contain it. `names-a-person`: it contains either party's name. */
export type PasswordProblem = 'too-short' | 'too-long' | 'odd-character' | 'too-simple' | 'names-a-person';

const DISTINCT_CHARS_MIN = 8;
/** Shorter names occur in passwords by chance. */
const NAME_CHARS_MIN = 4;

interface ChosenPasswordRules {
  readonly charactersMin: number;
  readonly encryption: 'aes-256' | 'aes-128';
}

/**
 * Returns null if the password is acceptable. Its randomness cannot be verified, so it must be long, varied and free of
 * either party's name.
 */
export function validateChosenPassword(
  password: string,
  { charactersMin, encryption }: ChosenPasswordRules,
  addresses: readonly string[],
): PasswordProblem | null {
  const prepared = saslPrep(password);
  // Control characters, bidirectional marks and lone surrogates either cannot be typed or cannot open a PDF.
  if ('refused' in prepared) return prepared.refused === 'empty' ? 'too-short' : 'odd-character';
  const { text } = prepared;
  if (encryption === 'aes-128' && /[^\x20-\x7e\xa1-\xff]/.test(text)) return 'odd-character';
  if ([...text].length < charactersMin) return 'too-short';
  const bytes = encryption === 'aes-128' ? text.length : new TextEncoder().encode(text).length;
  if (bytes > passwordBytesMax(encryption)) return 'too-long';
  const lower = password.toLowerCase();
  if (new Set(lower).size < Math.min(DISTINCT_CHARS_MIN, charactersMin) || /^(.{1,4})\1+$/u.test(lower))
    return 'too-simple';
  const names = addresses.map((address) => address.slice(0, address.lastIndexOf('@')).toLowerCase());
  return names.some((name) => name.length >= NAME_CHARS_MIN && lower.includes(name))
    ? 'names-a-person'
    : null;
}

/**
 * Normalises a password for comparison. Generated passwords ignore case and separators, because they are passed on by
 * phone. Chosen ones are only normalised by RFC 4013; the result is empty if that fails.
 */
export function normalizePassword(password: string, isGenerated: boolean): string {
  // Text copied from an SMS or an email can include line breaks and direction marks, which SASLprep rejects.
  const prepared = saslPrep(isGenerated ? password.replace(/[\s\p{Cf}]/gu, '') : password);
  const normalized = 'text' in prepared ? prepared.text : '';
  return isGenerated ? normalized.toLowerCase().replace(/[\s\-\u2010-\u2015]+/gu, '') : normalized;
}
