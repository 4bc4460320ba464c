/**
 * Normalises a text that arrives in chunks, and presents it in overlapping windows of bounded size. The windows depend
 * only on the text, not on how it was chunked.
 */

/** How far a matcher may look before and after the part of a window that it searches. */
export const CONTEXT_CHARS = 256;
/** A line up to this length is never divided between the searched parts of two windows. */
export const LINE_MAX = 4096;
const BLOCK_CHARS = 32_768;

/** The whole text is framed by two line feeds, so every character has neighbours. */
export interface TextWindow {
  readonly text: string;
  /** The code units of `text`, which loops read faster than a string. They are valid until the next window of any text. */
  readonly codes: Uint16Array;
  /** The part to search. The parts of successive windows adjoin. */
  readonly from: number;
  readonly to: number;
  /** The position of `text` in the whole text. */
  readonly offset: number;
}

/** Searches the windows of one text, in order. */
export type Search = (window: TextWindow) => void;

export class TextWindows {
  readonly #search: Search;
  /** Not yet normalised. */
  #raw = '';
  #text = '\n';
  #from = 1;
  #offset = 0;

  constructor(search: Search) {
    this.#search = search;
  }

  write(chunk: string): void {
    this.#raw += chunk;
    while (this.#raw.length > BLOCK_CHARS) this.#takeBlock();
  }

  end(): void {
    // Unlike `+`, this makes a flat string, which is faster to read.
    this.#text = [this.#text, normaliseText(this.#raw), '\n'].join('');
    this.#searchTo(this.#text.length);
  }

  #takeBlock(): void {
    const cut = blockEnd(this.#raw);
    this.#text = [this.#text, normaliseText(this.#raw.slice(0, cut))].join('');
    this.#raw = this.#raw.slice(cut);
    if (this.#text.length - this.#from <= LINE_MAX + CONTEXT_CHARS) return;
    const to = searchEnd(this.#text);
    this.#searchTo(to);
    const dropped = Math.max(0, to - CONTEXT_CHARS);
    this.#text = this.#text.slice(dropped);
    this.#from = to - dropped;
    this.#offset += dropped;
  }

  #searchTo(to: number): void {
    const text = this.#text;
    this.#search({ text, codes: toCodeUnits(text), from: this.#from, to, offset: this.#offset });
  }
}

/** Leaves context after the searched part, and ends that part at a line break unless the line is too long. */
function searchEnd(text: string): number {
  const limit = text.length - CONTEXT_CHARS;
  const lineStart = text.lastIndexOf('\n', limit - 1) + 1;
  return lineStart > limit - LINE_MAX ? lineStart : limit;
}

const IS_LITTLE_ENDIAN = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1;
let scratch = Buffer.alloc(0);

function toCodeUnits(text: string): Uint16Array {
  if (scratch.length < 2 * text.length) scratch = Buffer.alloc(2 * Math.max(text.length, 2 * BLOCK_CHARS));
  const bytes = scratch.write(text, 'utf16le');
  if (!IS_LITTLE_ENDIAN) scratch.subarray(0, bytes).swap16();
  return new Uint16Array(scratch.buffer, scratch.byteOffset, text.length);
}

const isVisibleAscii = (code: number): boolean => code > 0x20 && code < 0x7f;
/** The whole range from the CJK ideographs to the Hangul syllables. */
const isIdeographOrHangul = (code: number): boolean => code >= 0x4e00 && code <= 0xd7a3;

/** Cuts before a character that normalisation never combines with the one before it. */
function blockEnd(raw: string): number {
  for (let index = BLOCK_CHARS; index > BLOCK_CHARS - CONTEXT_CHARS; index -= 1) {
    const code = raw.charCodeAt(index);
    if (isVisibleAscii(code) || isIdeographOrHangul(code)) return index;
  }
  return raw.codePointAt(BLOCK_CHARS - 1)! > 0xffff ? BLOCK_CHARS - 1 : BLOCK_CHARS;
}

/** Everything that normalisation may change or combine. Most of Latin-1 and the curly quotation marks are left out. */
const UNUSUAL = /[\0\u00a0\u00ad\u0131-\u2017\u201f-\uffff]+/g;
const DASH = /[\u2010-\u2015\u2212]/g;
const INVISIBLE = /\u00ad[ \t]*\n[ \t]*|[\p{Default_Ignorable_Code_Point}\0]/gu;
/** Spaces, ligatures, and full-width and mathematical forms. Not superscripts or `™`, which would join the word before. */
const COMPATIBLE = /[\u00a0\u2000-\u200a\u202f\u205f\u3000Ĳĳ\ufb00-\ufdef\ufe70-\uffef\u{1d400}-\u{1d7ff}]/gu;
/** Composing takes quadratic time in the number of marks on a letter. */
const EXCESS_MARKS = /(\p{M}{8})\p{M}+/gu;
/** Written out, because V8 then skips through Latin text. */
const MAY_HAVE_EXCESS_MARKS = new RegExp(String.raw`[\u0300-\uffff]`.repeat(9));

/** Removes the differences that a reader does not see. Every line break becomes a line feed. */
export function normaliseText(text: string): string {
  const lines = text.replace(/\r\n?|[\v\f\u0085\u2028\u2029]/g, '\n');
  const unusual = lines.match(UNUSUAL)?.join('');
  if (unusual === undefined) return lines;
  // Most texts have few unusual characters, so searching only those is a cheap way to skip passes.
  const has = (pattern: RegExp): boolean => unusual.search(pattern) >= 0;
  let result = has(DASH) ? lines.replace(DASH, '-') : lines;
  if (has(INVISIBLE)) result = result.replace(INVISIBLE, '');
  if (has(COMPATIBLE)) result = result.replace(COMPATIBLE, (character) => character.normalize('NFKC'));
  if (MAY_HAVE_EXCESS_MARKS.test(result)) result = result.replace(EXCESS_MARKS, '$1');
  return result.normalize('NFC');
}
