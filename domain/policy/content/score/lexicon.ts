/** Divides a line into words, and looks each up among the cues and the given names. */
import {
  charClass,
  charKind,
  DIGIT,
  firstSymbol,
  GAP,
  IGNORED,
  LETTER,
  secondSymbol,
} from '../word-symbols.ts';
import { CUES, type Cue, LANGUAGE_WORDS, LANGUAGES } from './cues.ts';
import givenNames from './given-names.json' with { type: 'json' };

interface Entry {
  readonly cues: readonly Cue[];
  /** For a function word, the index in `LANGUAGES`; otherwise -1. */
  readonly language: number;
  readonly isGivenName: boolean;
  /** A punctuation mark that may end a sentence. */
  readonly isStop: boolean;
}

export interface Token {
  readonly entry: Entry;
  readonly start: number;
  readonly end: number;
  readonly isCapitalised: boolean;
}

const UNKNOWN: Entry = { cues: [], language: -1, isGivenName: false, isStop: false };
const GIVEN_NAME: Entry = { ...UNKNOWN, isGivenName: true };
const STOP: Entry = { ...UNKNOWN, isStop: true };
const NUMBER: Entry = { ...UNKNOWN, cues: CUES.filter(({ words }) => words === '#') };

const HASH_START = 0x811c9dc5;
const codesOf = (characters: string): ReadonlySet<number> =>
  new Set([...characters].map((character) => character.charCodeAt(0)));
const SPACE = 32;
const STOPS = codesOf('.!?');
const JOINERS = codesOf('.:/-');

function addToHash(hash: number, bits: number): number {
  const next = Math.imul(hash ^ firstSymbol(bits), 0x01000193);
  return secondSymbol(bits) === GAP ? next : Math.imul(next ^ secondSymbol(bits), 0x01000193);
}

/** FNV-1a of the letters, without case and accents. */
export function hashWord(text: string, start = 0, end = text.length): number {
  let hash = HASH_START;
  for (let index = start; index < end; index += 1) hash = addToHash(hash, charClass(text.charCodeAt(index)));
  return hash;
}

function buildLexicon(): Map<number, Entry> {
  const entries = new Map<number, Entry>();
  const hashes = (words: string): Set<number> =>
    new Set(words.split(/\s+/).map((word) => hashWord(word) >> 1));
  for (const hash of hashes(givenNames.names.join(' '))) entries.set(hash, GIVEN_NAME);
  for (const [language, name] of LANGUAGES.entries())
    for (const hash of hashes(LANGUAGE_WORDS[name])) entries.set(hash, { ...UNKNOWN, language });
  for (const cue of CUES)
    for (const hash of hashes(cue.words)) {
      const entry = entries.get(hash) ?? UNKNOWN;
      entries.set(hash, { ...entry, cues: [...entry.cues, cue] });
    }
  return entries;
}

/** By the hash of the word, shortened to a small integer. Built on first use. About one word in 200,000 is mistaken for an entry. */
let lexicon: Map<number, Entry> | undefined;

/** Every capital letter of the Latin alphabets precedes its small letter or, in Latin-1, lies 32 below it. */
const isCapital = (code: number): boolean =>
  code < 0x100 ? (code & 0x20) === 0 : String.fromCharCode(code).toLowerCase().charCodeAt(0) !== code;

/** Returns where the word ends. Leaves out a word in lower case that has no entry. */
function readWord(codes: Uint16Array, start: number, to: number, tokens: Token[]): number {
  let hash = HASH_START;
  let end = start;
  for (; end < to; end += 1) {
    const bits = charClass(codes[end]!);
    if (charKind(bits) === LETTER) hash = addToHash(hash, bits);
    else if (charKind(bits) !== IGNORED) break;
  }
  lexicon ??= buildLexicon();
  const entry = lexicon.get(hash >> 1);
  const isCapitalised = isCapital(codes[start]!);
  if (entry || isCapitalised) tokens.push({ entry: entry ?? UNKNOWN, start, end, isCapitalised });
  return end;
}

/** Returns where the digits end. Only a short number that continues no other can be an age or begin a date. */
function readNumber(codes: Uint16Array, start: number, to: number, tokens: Token[]): number {
  let end = start;
  while (end < to && charKind(charClass(codes[end]!)) === DIGIT) end += 1;
  const isContinuation =
    start >= 2 && charKind(charClass(codes[start - 2]!)) === DIGIT && JOINERS.has(codes[start - 1]!);
  if (end - start <= 4 && !isContinuation) tokens.push({ entry: NUMBER, start, end, isCapitalised: false });
  return end;
}

export function tokenise(codes: Uint16Array, from: number, to: number): Token[] {
  const tokens: Token[] = [];
  for (let start = from; start < to;) {
    const code = codes[start]!;
    const kind = charKind(charClass(code));
    if (kind === LETTER) start = readWord(codes, start, to, tokens);
    else if (kind === DIGIT) start = readNumber(codes, start, to, tokens);
    else {
      if (code !== SPACE && STOPS.has(code))
        tokens.push({ entry: STOP, start, end: start + 1, isCapitalised: false });
      start += 1;
    }
  }
  return tokens;
}
