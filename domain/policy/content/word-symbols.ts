/**
 * The form in which words are compared: lower case, without accents, and with one gap symbol wherever a word ends. A word
 * also ends between a letter and a digit, and around each character of a script that is written without spaces.
 */
import { normaliseText } from './text-windows.ts';

export const GAP = 0;
/** Symbols below this are the gap, `a` to `z` and the digits. Any other symbol is a UTF-16 code unit. */
export const COMMON_SYMBOLS = 37;

export const HYPHEN = 45;

export const SEPARATOR = 1;
export const LETTER = 2;
export const DIGIT = 3;
export const STANDALONE = 4;
export const IGNORED = 5;

const UNSPACED =
  /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}\p{Cs}]/u;
const FOLDED_LETTERS: Readonly<Record<string, string>> = {
  ß: 'ss',
  œ: 'oe',
  æ: 'ae',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ı: 'i',
  ς: 'σ',
};

/** Per code unit, filled on demand: the kind in bits 0–2, the symbol in bits 3–18, and a second symbol (`ß`) above. */
const CLASSES = new Int32Array(65_536);

export const charClass = (code: number): number => CLASSES[code] || classify(code);
export const charKind = (bits: number): number => bits & 7;
export const firstSymbol = (bits: number): number => (bits >> 3) & 0xffff;
/** `GAP` if there is none. */
export const secondSymbol = (bits: number): number => bits >> 19;

function classify(code: number): number {
  const character = String.fromCharCode(code);
  const [first = GAP, second = GAP] = foldLetter(character.toLowerCase()).split('').map(toSymbol);
  CLASSES[code] = detectKind(character) | (first << 3) | (second << 19);
  return CLASSES[code]!;
}

function foldLetter(lower: string): string {
  const mayHaveAccents = /[\p{sc=Latin}\p{sc=Greek}]/u.test(lower);
  return FOLDED_LETTERS[lower] ?? (mayHaveAccents ? lower.normalize('NFD') : lower)[0]!;
}

function toSymbol(folded: string): number {
  return /[a-z\d]/.test(folded) ? Number.parseInt(folded, 36) + 1 : folded.charCodeAt(0);
}

function detectKind(character: string): number {
  if (character >= '\u0300' && character <= '\u036f') return IGNORED;
  if (UNSPACED.test(character)) return STANDALONE;
  if (/\p{Nd}/u.test(character)) return DIGIT;
  return /[\p{L}\p{M}]/u.test(character) ? LETTER : SEPARATOR;
}

/** Per Latin-1 code: the common symbol of a character of one kind, `GAP` for a separator, and -1 for any other. */
function plainSymbols(kind: number): Int8Array {
  return Int8Array.from({ length: 256 }, (_, code) => {
    const bits = charClass(code);
    if (charKind(bits) === SEPARATOR) return code === HYPHEN && kind === LETTER ? -1 : GAP;
    return charKind(bits) === kind && bits >> 3 < COMMON_SYMBOLS ? firstSymbol(bits) : -1;
  });
}

export const PLAIN_LETTERS = plainSymbols(LETTER);
export const PLAIN_DIGITS = plainSymbols(DIGIT);

/** The spellings of a word or phrase as symbols. `ä`, `ö` and `ü` also match `ae`, `oe` and `ue`. */
export function spellings(entry: string): number[][] {
  const term = normaliseText(entry).trim();
  const spelledOut = term.replace(/[äöü]/gi, '$&e');
  return (spelledOut === term ? [term] : [term, spelledOut])
    .map(toSymbols)
    .filter((symbols) => symbols.length > 0);
}

function toSymbols(term: string): number[] {
  const symbols: number[] = [];
  let previous = SEPARATOR;
  for (let index = 0; index < term.length; index += 1) {
    const bits = charClass(term.charCodeAt(index));
    const kind = charKind(bits);
    if (kind === IGNORED) continue;
    if (kind !== SEPARATOR) {
      if (kind !== previous || kind === STANDALONE) symbols.push(GAP);
      symbols.push(firstSymbol(bits));
      if (secondSymbol(bits) !== GAP) symbols.push(secondSymbol(bits));
    }
    previous = kind;
  }
  if (symbols.length === 0) return symbols;
  if (term.startsWith('*')) symbols.shift();
  if (!term.endsWith('*')) symbols.push(GAP);
  return symbols;
}
