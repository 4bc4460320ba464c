/**
 * Reads the objects of a PDF that Chromium printed: unencrypted, with a cross-reference table and no object streams.
 * Any other PDF throws SyntaxError; PDFs from outside never reach this code.
 */
import { Buffer } from 'node:buffer';
import { memoised } from '#domain/kernel/memoised.ts';
import type { ForeignValue } from './imported-pages.ts';
import { Syntax } from './syntax.ts';

/** A thousand tagged pages have a few hundred thousand. */
const OBJECTS_MAX = 500_000;
const TAIL_CHARS = 2_048;

export interface ReadObject {
  readonly value: ForeignValue;
  readonly stream: Uint8Array | null;
}

export class PdfObjects {
  readonly trailer: ForeignValue;
  readonly #octets: Uint8Array;
  readonly #text: string;
  readonly #offsets = new Map<number, number>();
  readonly #cache = new Map<number, ReadObject>();

  constructor(octets: Uint8Array) {
    this.#octets = octets;
    this.#text = Buffer.from(octets.buffer, octets.byteOffset, octets.length).toString('latin1');
    this.trailer = this.#readTable();
    if (entryOf(this.trailer, 'Encrypt') !== null || entryOf(this.trailer, 'Prev') !== null) {
      throw new SyntaxError('not as Chromium writes');
    }
  }

  object(number: number): ReadObject {
    return memoised(this.#cache, number, () => this.#read(number));
  }

  /** Follows indirect references. */
  resolved(value: ForeignValue): ForeignValue {
    let current = value;
    for (let steps = 0; is(current, 'ref'); steps += 1) {
      if (steps > 5) throw new SyntaxError('references in a circle');
      current = this.object(current.ref).value;
    }
    return current;
  }

  entry(value: ForeignValue, key: string): ForeignValue {
    return this.resolved(entryOf(this.resolved(value), key));
  }

  /** ISO 32000-2 §7.5.4 */
  #readTable(): ForeignValue {
    const tail = this.#text.length - Math.min(TAIL_CHARS, this.#text.length);
    const start = this.#text.lastIndexOf('startxref');
    if (start < tail) throw new SyntaxError('no end');
    const syntax = new Syntax(this.#text, start + 'startxref'.length);
    syntax.at = syntax.integer();
    syntax.expect('xref');
    for (;;) {
      const word = syntax.word();
      if (word === 'trailer') return syntax.value();
      const first = Number(word);
      const count = syntax.integer();
      if (!/^\d{1,9}$/.test(word) || first + count > OBJECTS_MAX) throw new SyntaxError('too many objects');
      for (let i = 0; i < count; i += 1) {
        const offset = syntax.integer();
        syntax.integer();
        if (syntax.word() === 'n') this.#offsets.set(first + i, offset);
      }
    }
  }

  #read(number: number): ReadObject {
    const offset = this.#offsets.get(number);
    if (offset === undefined) return { value: null, stream: null }; // §7.3.10: as if it were null.
    const syntax = new Syntax(this.#text, offset);
    if (syntax.integer() !== number) throw new SyntaxError('another object');
    syntax.integer();
    syntax.expect('obj');
    const value = syntax.value();
    if (syntax.word() !== 'stream') return { value, stream: null };
    if (this.#text[syntax.at] === '\r') syntax.at += 1;
    if (this.#text[syntax.at] === '\n') syntax.at += 1;
    const length = numberOf(this.resolved(entryOf(value, 'Length')));
    const end = syntax.at + length;
    if (!Number.isSafeInteger(length) || length < 0 || end > this.#octets.length) {
      throw new SyntaxError('a stream without its length');
    }
    return { value, stream: this.#octets.subarray(syntax.at, end) };
  }
}

type Kind = 'numeral' | 'name' | 'text' | 'ref' | 'list' | 'entries';

export function is<K extends Kind>(
  value: ForeignValue,
  kind: K,
): value is Extract<ForeignValue, Record<K, unknown>> {
  return value !== null && typeof value === 'object' && kind in value;
}

export function entryOf(value: ForeignValue, key: string): ForeignValue {
  if (!is(value, 'entries')) return null;
  return value.entries.find(([name]) => name === key)?.[1] ?? null;
}

export function numberOf(value: ForeignValue): number {
  if (!is(value, 'numeral')) throw new SyntaxError('no number');
  return Number(value.numeral);
}

export function nameOf(value: ForeignValue): string {
  return is(value, 'name') ? value.name : '';
}

export function listOf(value: ForeignValue): readonly ForeignValue[] {
  if (value === null) return [];
  return is(value, 'list') ? value.list : [value];
}
