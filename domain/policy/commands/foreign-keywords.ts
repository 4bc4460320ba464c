/**
 * Recognises a request for encryption in the forms that other products teach, such as `(secure)` and `Encrypt:`.
 * These delimiters also occur in ordinary subjects, so only words that mean encryption count, whatever the rule set
 * defines. Pure.
 */
import { normalizeCommand } from '#domain/formats/mime/subject.ts';
import { consistsOfKeywords } from './mistyped-commands.ts';

/** The words with which the templates offer encryption. */
export const SECURE_WORDS = ['secure', 'encrypt', 'sicher', 'verschlüsseln', 'veilig', 'versleutelen'];
const KEYWORDS = [...SECURE_WORDS, 'securely', 'encrypted', 'versleuteld'];

/** Every repetition is bounded, so matching takes linear time. */
const FORMS = [
  // `(secure)`, `<secure>`, `《secure》`, `(send secure)`. Any other word in the text, as in `(secure unit)`, rules it out.
  /[(<«‹〈《「『〔【](?<text>[\p{L} ,;/&+!.-]{1,60})(?:[)>»›〉》」』〕】:]|$)/gu,
  // `*secure*`, `** send secure **`, `#encrypt#`
  /([*#$%!+=~^|])(?<text>[\p{L} ,/&-]{1,60})(?=\1)/gu,
  // `_secure_`, `--secure--`, but not within a name or a path
  /(?<!\S)[_/\\-]{1,5}(?<text>[\p{L} ]{1,60})[_/\\-]{1,5}(?!\S)/gu,
  // `#secure`, `!encrypt`, but not `#secure-dev` or `@secure.example`
  /(?:#|(?<!\S)[*$%!+~@]{1,5})(?<text>\p{L}{1,60})(?![_.-]?[\p{L}\p{N}])/gu,
  // `Secure: …`, `Secure - …`, at the start or after a prefix such as `Re:` or `[list]`
  /(?<=^|[:\]})*])(?<text>[\p{L} /&-]{1,60}?)(?::|[-–—|;!#*] )/gu,
  // `"secure" …`, in the same places
  /(?<=^|[:\]] )["'“„‘](?<text>[\p{L} ]{1,60})["'”“’]/gu,
  // `Send secure …`, `securemail …`
  /(?<=^|[:\]] )(?<text>send ?secure|securemail)(?!\S)/gu,
  // `… - secure`, or the whole subject
  /(?:^| [-–—|] ?)(?<text>[\p{L} ]{1,60})[.!]?$/gu,
];

/**
 * A keyword without delimiters, as the first or last word: `SECURE Offer`, `Encrypt offer`, `Offer SECURE`. `Secure your account`
 * is ordinary text, and `SECURE Act` and `SECURE 2.0` are laws.
 */
const BARE_WORD =
  /(?:^|[:\]] )(?:[Ee]ncrypt|ENCRYPT|SECURE(?! (?:Act|ACT|2\.0)\b)) | (?:ENCRYPT|SECURE)$|(?<!\bto|['’]s) encrypt$/;

/** Anyone can send a subject of 250 KB, and nobody types a keyword into the middle of one. */
const END_CHARS = 1000;

export function hasForeignKeyword(subject: string): boolean {
  const truncated =
    subject.length > 2 * END_CHARS ? `${subject.slice(0, END_CHARS)} ${subject.slice(-END_CHARS)}` : subject;
  const line = normalizeCommand(truncated.normalize('NFKC'));
  const texts = FORMS.flatMap((form) => [...line.matchAll(form)].map(({ groups }) => groups?.text ?? ''));
  if (BARE_WORD.test(subject)) return true;
  return texts.some((text) => consistsOfKeywords(text, KEYWORDS));
}
