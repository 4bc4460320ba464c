/**
 * Recognises the text of a PDF font that has no Unicode map. It comes out as the numbers of the glyphs, which, depending on how the
 * font counts them, look like control characters, symbols, punctuation or the wrong letters.
 */
import type { TextRun } from './pdf-runs.ts';

const CHARACTERS_MIN = 20;
/** Bullets, tick boxes and ratings use fewer different symbols than any sentence has letters. */
const ALPHABET_MIN = 12;
/** The frequencies of letters mean little in a shorter text. */
const SAMPLE_MIN = 60;

/** Formulas, bullets and tick boxes change the font after fewer characters. */
const PHRASE_CHARACTERS_MIN = 6;
const PHRASE_ALPHABET_MIN = 3;
/** An old font may have one or two among its letters, for ligatures and quotation marks. */
const CONTROL_CHARACTERS_MIN = 3;
/** Real text has at most one control character in this many. */
const CHARACTERS_PER_CONTROL = 12;

// With this much of a page, a font is judged even if its text comes in single letters.
const FONT_CHARACTERS_MIN = 100;
const FONT_SHARE_MIN = 0.2;

/** Without Braille and the lines and blocks of text tables. */
const SYMBOL = /[[\p{So}\p{Co}\p{Cn}\p{Cc}]--[\u2500-\u259f\u2800-\u28ff]]/gv;
const CONTROL_CHARACTER = /[\0-\x1f\ufffd]/g;
const PRIVATE_USE = /[\ue000-\uf8ff]/g;
const ACCENTED_LETTER = /[\u00a1-\u024f]/g;
/** Where a font that numbers its glyphs from the space onwards has the first letters of the text. */
const FIRST_PUNCTUATION = [...'!"#$%&\'()*'];
/** The commonest letters of the languages of Western Europe. */
const COMMON_LETTERS = [...'etainsro'].map((letter) => letter.charCodeAt(0));
/** Their share of a text in such a language: each alone, and all together. */
const COMMON_LETTER_SHARE_MIN = 0.015;
const COMMON_LETTERS_SHARE_MIN = 0.5;
const ASCII_SIZE = 128;
/** The alphabets from Greek to Balinese, most of which have a block of 128 code points each. */
const ALPHABET_LETTER = /[\u0370-\u1cff]/g;
const ALPHABET_BLOCK_SIZE = 128;
const MIXED_ALPHABETS_MIN = 10;

export function isGarbled(runs: readonly TextRun[]): boolean {
  const page = joinVisible(runs);
  const fontCharactersMin = Math.max(FONT_CHARACTERS_MIN, FONT_SHARE_MIN * page.length);
  const runsByFont = [...Map.groupBy(runs, ({ font }) => font).values()];
  const fonts = runsByFont
    .map(joinVisible)
    .filter(({ length }) => length >= fontCharactersMin && length < page.length)
    .filter((text) => hasAlphabet(text, ALPHABET_MIN));
  return [page, ...fonts].some(isGlyphNumbers) || runsByFont.some(hasGarbledPhrases);
}

/** Finds a name, a number or a sentence that was filled in with a font of its own. */
function hasGarbledPhrases(runs: readonly TextRun[]): boolean {
  const text = runs
    .map((run) => joinVisible([run]))
    .filter(isPhrase)
    .join('');
  const controls = countCharacters(text, CONTROL_CHARACTER);
  return (
    (controls >= CONTROL_CHARACTERS_MIN && controls * CHARACTERS_PER_CONTROL > text.length) ||
    isNumberedByFirstUse(text) ||
    (hasAlphabet(text, ALPHABET_MIN) && isGlyphNumbers(text))
  );
}

/** Whether the text has at least this many different characters. */
function hasAlphabet(text: string, sizeMin: number): boolean {
  const alphabet = new Set<string>();
  for (const character of text) if (alphabet.add(character).size >= sizeMin) return true;
  return false;
}

const isPhrase = (text: string): boolean =>
  text.length >= PHRASE_CHARACTERS_MIN && hasAlphabet(text, PHRASE_ALPHABET_MIN);

/** As in `!"#$"%&`. A table of characters continues without a repetition. */
const isNumberedByFirstUse = (text: string): boolean =>
  text.startsWith('!') &&
  [...new Set(text)].join('').startsWith('!"#$%') &&
  !text.startsWith('!"#$%&\'()*+,-./');

const joinVisible = (runs: readonly TextRun[]): string =>
  runs.map(({ text }) => text.replace(/\s+/g, '')).join('');

const countCharacters = (text: string, pattern: RegExp): number =>
  text.length - text.replace(pattern, '').length;

const isGlyphNumbers = (text: string): boolean =>
  text.length >= CHARACTERS_MIN &&
  (countCharacters(text, CONTROL_CHARACTER) * CHARACTERS_PER_CONTROL > text.length ||
    countCharacters(text, PRIVATE_USE) * 2 > text.length ||
    isWrittenIn(text, SYMBOL) ||
    isWrittenIn(text, ACCENTED_LETTER) ||
    (text.length >= SAMPLE_MIN && (isPunctuation(text) || isShifted(text) || mixesAlphabets(text))));

/** Whether such characters make up most of the text, and are as varied as letters. */
function isWrittenIn(text: string, pattern: RegExp): boolean {
  const counts = new Map<string, number>();
  for (const [character] of text.matchAll(pattern)) counts.set(character, (counts.get(character) ?? 0) + 1);
  const descending = [...counts.values()].sort((a, b) => b - a);
  const total = descending.reduce((sum, count) => sum + count, 0);
  const [first = 0, second = 0] = descending;
  return total * 2 > text.length && counts.size >= ALPHABET_MIN && (first + second) * 2 < total;
}

/** As in `!"#$%&#'`. Formulas and tables use only some of these signs, and source code has words between them. */
function isPunctuation(text: string): boolean {
  const counts = FIRST_PUNCTUATION.map((sign) => text.length - text.replaceAll(sign, '').length);
  const usesNearlyAll =
    counts.filter((count) => count * 200 > text.length).length >= FIRST_PUNCTUATION.length - 2;
  const isFrequent = counts.reduce((sum, count) => sum + count, 0) * 5 > text.length;
  return usesNearlyAll && isFrequent && hasFewWords(text);
}

const hasFewWords = (text: string): boolean => countCharacters(text, /[a-z]{3,}/g) * 10 < text.length;

/** As in `SDWLHQW` for `patient`: the text has the letter frequencies of a language only when all its codes are moved. */
function isShifted(text: string): boolean {
  const counts = new Uint32Array(ASCII_SIZE);
  for (let index = 0; index < text.length; index += 1) {
    const code = text.charCodeAt(index);
    if (code < ASCII_SIZE) counts[code]! += 1;
  }
  const isLanguage = (shift: number): boolean => {
    const shares = COMMON_LETTERS.map((code) => (counts[code + shift] ?? 0) / text.length);
    return (
      shares.every((share) => share > COMMON_LETTER_SHARE_MIN) &&
      shares.reduce((sum, share) => sum + share, 0) > COMMON_LETTERS_SHARE_MIN
    );
  };
  const capitalShift = 'A'.charCodeAt(0) - 'a'.charCodeAt(0);
  if (isLanguage(0) || isLanguage(capitalShift)) return false;
  return counts.some((_, code) => isLanguage(code - 'a'.charCodeAt(0)));
}

/** The thousands of glyphs of a Chinese or Japanese font fall into another alphabet with almost every character. */
function mixesAlphabets(text: string): boolean {
  const blocks = (text.match(ALPHABET_LETTER) ?? []).map((letter) =>
    Math.floor(letter.charCodeAt(0) / ALPHABET_BLOCK_SIZE),
  );
  const changes = blocks.filter((block, index) => block !== blocks[index - 1]).length;
  return new Set(blocks).size >= MIXED_ALPHABETS_MIN && changes * 3 > text.length;
}
