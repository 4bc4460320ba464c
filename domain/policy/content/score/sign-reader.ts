/** Finds the references to a person or a group in a text, line by line. Part of score version 1. */
import type { TextWindow } from '../text-windows.ts';
import {
  type Cue,
  LANGUAGES,
  NAME_SHAPE,
  STATEMENT_ABOUT_NAME,
  SURNAME_AFTER,
  SURNAME_BEFORE,
} from './cues.ts';
import { LetterLayout } from './letter-layout.ts';
import { type Token, tokenise } from './lexicon.ts';
import type { Mark, MarkKind } from './marks.ts';
import { matchAt, matchesAt } from './sticky-patterns.ts';

/** A shorter line ends a sentence, unless the next one starts in lower case. A longer one may have been wrapped. */
const WRAPPED_LINE_MIN = 55;
const CONTINUATION = /\n[ >]{0,12}\p{Ll}/uy;
/** Not after an initial, an ordinal number or a short abbreviation. */
const SENTENCE_END =
  /(?=\.\s)(?<!(?<![\p{L}\d'’])(?:\p{L}|\d\d?|pat|pt|mw|dhr|mevr|geb|bew|ca|re|li|dr|mr|mrs|ms))|[!?]\s/iuy;
const AGE_OF_GROUP_CHARS_MAX = 10;

export class SignReader {
  readonly #layout = new LetterLayout();
  /** The weight of each language's function words. It halves with every line. */
  readonly #votes = new Float64Array(LANGUAGES.length);
  #votesMax = 0;
  #marks: Mark[] = [];
  #offset = 0;

  /** Returns the marks in the searched part of the window, in order. */
  read({ text, codes, from, to, offset }: TextWindow): Mark[] {
    this.#marks = [];
    this.#offset = offset;
    if (offset === 0 && from === 1) this.#add('break', 0, 0);
    for (let start = from; start < to;) {
      const lineFeed = text.indexOf('\n', start);
      const end = lineFeed < 0 ? to : Math.min(lineFeed, to);
      if (end > start) this.#readLine(text, codes, start, end);
      if (end === start || (end - start < WRAPPED_LINE_MIN && !matchesAt(CONTINUATION, text, end)))
        this.#add('stop', end, end);
      start = end + 1;
    }
    if (to === text.length) this.#add('break', to, to);
    return this.#marks;
  }

  #add(kind: MarkKind, start: number, end: number): void {
    this.#marks.push({ kind, start: start + this.#offset, end: end + this.#offset });
  }

  #readLine(text: string, codes: Uint16Array, start: number, end: number): void {
    const part = this.#layout.beginLine(text, start, end);
    if (part === 'signature') this.#add('signature', start, end);
    else if (part !== 'body') this.#add('break', start, start);
    let position = this.#layout.readGreeting(text, start);
    if (position > start) this.#add('greeted', start, position);
    const tokens = tokenise(codes, start, end);
    this.#vote(tokens);
    for (const token of tokens) {
      const sign = token.start < position ? null : this.#readToken(text, token);
      if (!sign) continue;
      position = sign.end;
      const kind = this.#isAgeOfGroup(sign) ? 'group' : this.#layout.classifySign(text, sign);
      if (kind === 'professional' && this.#layout.beginSignatureAt(text, sign))
        this.#add('break', sign.start, sign.start);
      this.#add(kind, sign.start, sign.end);
    }
  }

  #vote(tokens: readonly Token[]): void {
    const votes = this.#votes;
    for (let index = 0; index < votes.length; index += 1) votes[index]! /= 2;
    this.#votesMax /= 2;
    for (const { entry } of tokens) {
      if (entry.language < 0) continue;
      votes[entry.language]! += 1;
      this.#votesMax = Math.max(this.#votesMax, votes[entry.language]!);
    }
  }

  /** The positions of the result are in `text`. */
  #readToken(text: string, { entry, start, end, isCapitalised }: Token): Mark | null {
    if (entry.isStop) return matchesAt(SENTENCE_END, text, start) ? { kind: 'stop', start, end } : null;
    for (const cue of entry.cues) {
      const cueEnd = this.#matchCue(cue, text, start, end);
      if (cueEnd >= 0) return cue.kind === 'none' ? null : { kind: cue.kind, start, end: cueEnd };
    }
    if (!isCapitalised)
      return entry.isGivenName && matchesAt(STATEMENT_ABOUT_NAME, text, end)
        ? { kind: 'likely-name', start, end }
        : null;
    if (entry.isGivenName) {
      const nameEnd = matchAt(SURNAME_AFTER, text, end);
      if (nameEnd >= 0) return { kind: 'name', start, end: nameEnd };
      return { kind: matchesAt(SURNAME_BEFORE, text, start) ? 'name' : 'likely-name', start, end };
    }
    const shapeEnd = matchAt(NAME_SHAPE, text, start);
    return shapeEnd < 0 ? null : { kind: 'likely-name', start, end: shapeEnd };
  }

  /** Returns where the sign ends, or -1. */
  #matchCue({ language, before, after }: Cue, text: string, start: number, end: number): number {
    if (language && this.#votes[LANGUAGES.indexOf(language)]! < this.#votesMax) return -1;
    const cueEnd = after ? matchAt(after, text, end) : end;
    return cueEnd >= 0 && before && !matchesAt(before, text, start) ? -1 : cueEnd;
  }

  /** "Women aged 50". */
  #isAgeOfGroup({ kind, start }: Mark): boolean {
    const previous = kind === 'age' ? this.#marks.at(-1) : undefined;
    return previous?.kind === 'group' && start + this.#offset - previous.end <= AGE_OF_GROUP_CHARS_MAX;
  }
}
