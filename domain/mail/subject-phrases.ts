/**
 * Finds out whether one subject contains another although only digests of the earlier one are kept: the earlier subject is
 * reduced to a few phrases, and every run of words in the later one is a candidate. Both keep only their letters and digits,
 * without case or accents. Pure.
 */
import { stripReplyPrefixes, stripUsualPrefixes } from './subject-prefixes.ts';

/** A longer subject is recognised by its beginning, which also survives a mail server that truncates it. */
const PHRASE_LETTERS_MAX = 40;
/** The fewest letters by which a subject that ends in an ellipsis is recognised. OTRS keeps 24 characters. */
const TRUNCATED_LETTERS_MIN = 16;
const DISTINCTIVE_LETTERS_MIN = 18;
const DISTINCTIVE_WORDS_MIN = 3;
const REMAINDER_LETTERS_MIN = 8;
/** Enough for a subject of 1,000 characters in any script. */
const CANDIDATES_MAX = 60_000;
const SUBJECTS_CHARS_MAX = 32_000;

/** These scripts put no spaces between words, or none before a particle, so each character counts as a word. */
const UNSPACED = String.raw`\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}\p{sc=Tibetan}`;
const WORD = new RegExp(String.raw`(?=\p{L})[${UNSPACED}]|(?:(?![${UNSPACED}])\p{L})+|\p{N}+`, 'gu');
const WORD_OR_SIGN = new RegExp(String.raw`${WORD.source}|\S`, 'gu');
const ASCII = /^[ -~]*$/;
const NOT_ASCII = /[^\t -~]|&#?\w{2,8};/gu;
/** Below this share, too little of a subject is left without its other characters. */
const ASCII_SHARE_MIN = 0.75;
const ELLIPSIS = /\.\./;

/** As in `{secure}` and `[pw:value]`. */
const COMMANDS = /\{[^{}]*\}|\[[^[\]:]*:[^[\]]*\]/g;
const PASSWORDS = /\{[^{}=]*=[^{}]*\}|\[[a-z-]+:[^\s[\]]*\]/gi;
/** As in `[secure]`, `[EXTERNAL]` and `#secure`. */
const KEYWORDS = /\[\p{sc=Latin}+\]|#\p{sc=Latin}+/gu;
const TAGS = /\[[^[\]]*\]|\*{1,5}[\p{Lu} ]+\*{1,5}/gu;

export interface Phrase {
  readonly text: string;
  /** Long enough that unrelated messages are unlikely to contain it. */
  readonly isDistinctive: boolean;
  readonly isSingleWord: boolean;
}

/** The phrases to look for in a later subject, to find out whether it contains this one. */
export function listPhrases(subject: string): Phrase[] {
  const remainder = toAscii(subject);
  const isMostlyAscii = remainder.length >= subject.length * ASCII_SHARE_MIN;
  const forms = new Set([subject, spellOutUmlauts(subject), ...(isMostlyAscii ? [remainder] : [])]);
  const reduced = [...forms].flatMap((form) => listVariants(form).slice(1)); // Omits the variant that still has its commands.
  // Any word before a colon may be a prefix, but `Diagnosis: A` must not be reduced to its last letter.
  const phrases = reduced.flatMap((text) => [
    ...toPhrases(stripUsualPrefixes(text)),
    ...toPhrases(stripReplyPrefixes(text)).filter(({ text: rest }) => rest.length >= REMAINDER_LETTERS_MIN),
  ]);
  const unique = new Map(phrases.map((phrase) => [phrase.text, phrase]));
  if (unique.size > 0) return [...unique.values()];
  return toPhrases(stripUsualPrefixes(subject.normalize('NFKC').replace(PASSWORDS, ' ')));
}

function toPhrases(text: string): Phrase[] {
  const words = toWords(text);
  const letters = words.join('');
  if (letters === '') return [];
  const isLong = isDistinctive(letters.length, words.length);
  const phrases = [letters.slice(0, PHRASE_LETTERS_MAX)];
  if (letters.length > TRUNCATED_LETTERS_MIN) phrases.push(toTruncated(letters));
  return phrases.map((phrase) => ({ text: phrase, isDistinctive: isLong, isSingleWord: words.length === 1 }));
}

export const isDistinctive = (letters: number, words: number): boolean =>
  letters >= PHRASE_LETTERS_MAX || (letters >= DISTINCTIVE_LETTERS_MIN && words >= DISTINCTIVE_WORDS_MIN);

/** Every phrase that these subjects contain. Null if there are too many to look up. */
export function listCandidates(subjects: readonly string[]): string[] | null {
  if (subjects.join('').length > SUBJECTS_CHARS_MAX) return null;
  const candidates = new Set<string>();
  const forms = subjects.flatMap((subject) => [subject, spellOutUmlauts(subject), toAscii(subject)]);
  for (const text of new Set(forms.flatMap(listVariants))) {
    for (const run of listRuns(text)) {
      candidates.add(run);
      if (candidates.size > CANDIDATES_MAX) return null;
    }
  }
  return [...candidates];
}

function* listRuns(text: string): Generator<string> {
  const words = toWords(text);
  const mayBeTruncated = ELLIPSIS.test(text);
  for (let start = 0; start < words.length; start += 1) {
    let run = '';
    for (let end = start; end < words.length && run.length < PHRASE_LETTERS_MAX; end += 1) {
      run += words[end];
      yield run.slice(0, PHRASE_LETTERS_MAX);
    }
    if (mayBeTruncated && run.length >= TRUNCATED_LETTERS_MIN) yield toTruncated(run);
  }
}

/** What survives a program that decodes the subject wrongly, replaces its umlauts with `?` or escapes it as HTML. */
const toAscii = (subject: string): string => subject.normalize('NFC').replace(NOT_ASCII, '');

const spellOutUmlauts = (subject: string): string =>
  subject
    .normalize('NFD')
    .replace(/([aou])\u0308/gi, '$1e')
    .normalize('NFC');

const toTruncated = (letters: string): string => `${letters.slice(0, TRUNCATED_LETTERS_MIN)}…`;

/** A pattern that all messages of a mailing share, because their subjects differ at most in numbers or at the end. */
export const toMailingPattern = (subject: string): string =>
  withoutNumbers(subject).slice(0, PHRASE_LETTERS_MAX);

/** The letters of a subject. */
export const withoutNumbers = (subject: string): string => toWords(subject.replace(/\d/g, '')).join('');

/** As written, without commands, and without any tags. Programs add and remove both, even in the middle. */
function listVariants(subject: string): string[] {
  const whole = subject.normalize('NFKC');
  const withoutCommands = whole.replace(COMMANDS, ' ').replace(KEYWORDS, ' ');
  return [whole, withoutCommands, withoutCommands.replace(TAGS, ' ')];
}

/** A character that stands for a syllable or a word is repeated, so that a length means about the same in every script. */
export function toWords(text: string): string[] {
  if (ASCII.test(text)) return text.toUpperCase().match(/[A-Z]+|\d+/g) ?? [];
  const folded = text
    .normalize('NFKD')
    .replace(/[\p{M}\p{Cf}]/gu, '')
    .normalize('NFC')
    .toLowerCase()
    .toUpperCase();
  return (folded.match(WORD) ?? []).map((word) =>
    word.replace(/\p{sc=Han}/u, '$&$&$&').replace(/\p{sc=Hangul}/u, '$&$&'),
  );
}

/** Splits a text into its words and its single punctuation marks and symbols, without normalising them. */
export const splitText = (text: string): string[] => text.match(WORD_OR_SIGN) ?? [];
