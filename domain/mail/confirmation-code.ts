/**
 * The text form of confirmation codes, with which authors confirm doubtful recipients in the message itself
 * (docs/reference/recipient-checks.md). Pure.
 */

import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import { findConfirmationCodes } from '#domain/formats/mime/subject.ts';

export const CONFIRM_HEADER = 'X-Sealgate-Confirm';

/** This many fit into one header line. The limit also keeps a message from trying codes in bulk. */
export const CODES_MAX = 100;

const CODE_CHARS = 8;
/** Crockford's Base32, which has no letters that are mistaken for digits. */
const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
/** A code begins with a digit, so that no word is taken for one. */
const FIRST_ALPHABET = '23456789';

export function encodeConfirmationCode(mac: Uint8Array): string {
  return Array.from(mac.subarray(0, CODE_CHARS), (byte, index) => {
    const alphabet = index === 0 ? FIRST_ALPHABET : ALPHABET;
    return alphabet[byte % alphabet.length];
  }).join('');
}

/** What the author adds to the subject. */
export const formatConfirmCommand = (code: string): string => `{confirm:${code}}`;

/** The codes that a message claims, spelled as `encodeConfirmationCode` does. `subject` is decoded. */
export function readConfirmationCodes(header: Header, subject: string): ReadonlySet<string> {
  const listed = fieldsNamed(header, CONFIRM_HEADER.toLowerCase())
    .flatMap(({ value }) => decodeEncodedWords(value).split(/[\s,]+/))
    .filter((code) => code.length === CODE_CHARS);
  return new Set([...findConfirmationCodes(subject), ...listed].slice(0, CODES_MAX).map(normalizeCode));
}

const normalizeCode = (code: string): string => code.toUpperCase().replace(/O/g, '0').replace(/[IL]/g, '1');
