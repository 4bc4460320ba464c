/**
 * SASLprep (RFC 4013, a profile of stringprep, RFC 3454): the normal form of a password from which PDF readers derive
 * the key.
 *
 * "ﬁ" and "fi", a no-break space and a space, and composed and decomposed accents map to the same bytes. Characters
 * that cannot be typed (controls including CR and LF, private use, bidirectional marks) are rejected.
 */
type PasswordRefusal = 'empty' | 'prohibited' | 'mixed-direction';

export type PreparedPassword = { readonly text: string } | { readonly refused: PasswordRefusal };

/** RFC 3454 C.1.2: mapped to a space. */
const SPACES = /[\u00a0\u1680\u2000-\u200b\u202f\u205f\u3000]/g;
/** RFC 3454 B.1: mapped to nothing. */
const MAPPED_TO_NOTHING =
  /\u00ad|\u034f|\u1806|[\u180b-\u180d]|[\u200c\u200d]|\u2060|[\ufe00-\ufe0f]|\ufeff/g;
/** RFC 3454 C.2.1, C.2.2, C.3 to C.9. U+FFFD indicates undecodable bytes. */
const PROHIBITED = new RegExp(
  [
    '[\\u0000-\\u001f\\u007f-\\u009f\\u06dd\\u070f\\u180e\\u2028\\u2029\\u2061-\\u2063\\ufff9-\\ufffd]',
    '[\\p{Co}\\p{Cs}\\p{Noncharacter_Code_Point}]',
    '[\\u2ff0-\\u2ffb\\u0340\\u0341\\u200e\\u200f\\u202a-\\u202e\\u206a-\\u206f]',
    '[\\u{1d173}-\\u{1d17a}\\u{e0001}\\u{e0020}-\\u{e007f}]',
  ].join('|'),
  'u',
);
const RIGHT_TO_LEFT =
  '\\p{Script=Hebrew}\\p{Script=Arabic}\\p{Script=Syriac}\\p{Script=Thaana}\\p{Script=Nko}';
const RTL_LETTER = new RegExp(`(?=\\p{L})[${RIGHT_TO_LEFT}]`, 'u');
const LTR_LETTER = new RegExp(`(?=\\p{L})[^${RIGHT_TO_LEFT}]`, 'u');

export function saslPrep(password: string): PreparedPassword {
  const text = password.replace(SPACES, ' ').replace(MAPPED_TO_NOTHING, '').normalize('NFKC');
  if (text === '') return { refused: 'empty' };
  if (PROHIBITED.test(text)) return { refused: 'prohibited' };
  return RTL_LETTER.test(text) && !isConsistentlyRightToLeft(text)
    ? { refused: 'mixed-direction' }
    : { text };
}

/** RFC 3454 §6: right-to-left text must start and end with a right-to-left character and contain no left-to-right ones. */
function isConsistentlyRightToLeft(text: string): boolean {
  const characters = [...text];
  return !LTR_LETTER.test(text) && RTL_LETTER.test(characters[0]!) && RTL_LETTER.test(characters.at(-1)!);
}
