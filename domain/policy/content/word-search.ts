/** Finds words and phrases in one pass, at a cost per character that does not depend on their number. */
import type { TextWindow } from './text-windows.ts';
import type { Cursor, WordAutomaton } from './word-automaton.ts';
import {
  charClass,
  charKind,
  DIGIT,
  firstSymbol,
  GAP,
  HYPHEN,
  IGNORED,
  LETTER,
  PLAIN_DIGITS,
  PLAIN_LETTERS,
  SEPARATOR,
  STANDALONE,
  secondSymbol,
} from './word-symbols.ts';

/** The break may be followed by the marks of a quoted reply. */
const HYPHENATION = /- ?\n[\t >]{0,16}\p{L}/uy;
const READINGS_MAX = 4;

/** The search in one text. */
export class WordSearch<Value> {
  readonly #automaton: WordAutomaton<Value>;
  readonly #cursor: Cursor<Value>;
  #previous = SEPARATOR;
  #position = 0;
  /** A hyphen at the end of a line may divide one word or join two. These states follow the other readings. */
  #alternativeStates: number[] = [];
  #isInHyphenation = false;

  /** `end` is the position in the whole text at which the word was recognised. */
  constructor(automaton: WordAutomaton<Value>, onMatch: (value: Value, end: number) => void) {
    this.#automaton = automaton;
    this.#cursor = { state: automaton.next(0, GAP), offset: 0, onMatch };
  }

  /** Continues from where the last call stopped. */
  read({ text, codes, to, offset }: TextWindow): void {
    this.#cursor.offset = offset;
    let index = this.#position - offset;
    while (index < to) {
      if (this.#alternativeStates.length === 0) index = this.#skim(codes, index, to);
      if (index < to) this.#readCharacter(text, codes[index]!, index, offset);
      index += 1;
    }
    this.#position = Math.max(this.#position, to + offset);
  }

  /** Passes over words and numbers that need no attention, and returns the position that it reached. */
  #skim(codes: Uint16Array, from: number, to: number): number {
    for (let index = from; ;) {
      const kind = this.#previous === SEPARATOR ? charKind(charClass(codes[index]!)) : this.#previous;
      if (kind === STANDALONE) return index;
      const symbols = kind === DIGIT ? PLAIN_DIGITS : PLAIN_LETTERS;
      const end = this.#automaton.skim(this.#cursor, codes, index, to, symbols);
      if (end === index) return index;
      this.#previous = charKind(charClass(codes[end - 1]!));
      if (end === to || this.#previous !== SEPARATOR) return end;
      index = end;
    }
  }

  #readCharacter(text: string, code: number, index: number, offset: number): void {
    const bits = charClass(code);
    const kind = charKind(bits);
    if (kind === IGNORED) return;
    const previous = this.#previous;
    if (previous !== SEPARATOR && (kind !== previous || kind === STANDALONE)) {
      if (code === HYPHEN && previous === LETTER) this.#noteHyphenation(text, index);
      this.#feed(GAP, index + offset);
    } else if (kind === SEPARATOR) this.#automaton.next(this.#cursor.state, GAP); // Fills the cache.
    this.#previous = kind;
    if (kind === SEPARATOR) return;
    this.#feed(firstSymbol(bits), index + offset);
    if (secondSymbol(bits) !== GAP) this.#feed(secondSymbol(bits), index + offset);
  }

  #noteHyphenation(text: string, index: number): void {
    HYPHENATION.lastIndex = index;
    this.#isInHyphenation = HYPHENATION.test(text);
  }

  #feed(symbol: number, position: number): void {
    const before = this.#cursor.state;
    this.#cursor.state = this.#step(before, symbol, position);
    if (this.#alternativeStates.length > 0 || this.#isInHyphenation)
      this.#feedAlternatives(before, symbol, position);
  }

  #feedAlternatives(before: number, symbol: number, position: number): void {
    const previous = this.#alternativeStates;
    const states: number[] = [];
    const keep = (state: number): void => {
      if (state !== this.#cursor.state && states.length < READINGS_MAX && !states.includes(state))
        states.push(state);
    };
    if (this.#isInHyphenation) {
      for (const state of previous) keep(state);
      keep(before);
    }
    for (const state of previous) keep(this.#step(state, symbol, position));
    this.#alternativeStates = states;
    this.#isInHyphenation = false;
  }

  #step(state: number, symbol: number, position: number): number {
    const next = this.#automaton.next(state, symbol);
    if (this.#automaton.hasMatches(next)) this.#automaton.reportMatches(next, position, this.#cursor.onMatch);
    return next;
  }
}
