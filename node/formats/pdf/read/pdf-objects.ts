/**
 * Reads the objects of a PDF that Chromium printed: unencrypted, with a cross-reference table and no object streams.
 * Any other PDF throws SyntaxError; PDFs from outside never reach this code.
 */
import { Buffer } from 'node:buffer';
import { memoised } from '#domain/kernel/memoised.ts';
import type { ImportedValue } from './imported-pages.ts';
import { PdfValueParser } from './value-parser.ts';

/** A thousand tagged pages have a few hundred thousand. */
const OBJECTS_MAX = 500_000;
const TAIL_CHARS = 2_048;

export interface ParsedObject {
  readonly value: ImportedValue;
  readonly stream: Uint8Array | null;
}

export class PdfObjects {
  readonly trailer: ImportedValue;
  readonly #octets: Uint8Array;
  readonly #text: string;
  readonly #offsets = new Map<number, number>();
  readonly #cache = new Map<number, ParsedObject>();

  constructor(octets: Uint8Array) {
    this.#octets = octets;
    this.#text = Buffer.from(octets.buffer, octets.byteOffset, octets.length).toString('latin1');
    this.trailer = this.#readTable();
    if (getEntry(this.trailer, 'Encrypt') !== null || getEntry(this.trailer, 'Prev') !== null) {
      throw new SyntaxError("unexpected structure in Chromium's output");
    }
  }

  getObject(number: number): ParsedObject {
    return memoised(this.#cache, number, () => this.#read(number));
  }

  /** Follows indirect references. */
  resolve(value: ImportedValue): ImportedValue {
    let current = value;
    for (let steps = 0; hasKind(current, 'ref'); steps += 1) {
      if (steps > 5) throw new SyntaxError('circular reference');
      current = this.getObject(current.ref).value;
    }
    return current;
  }

  resolveEntry(value: ImportedValue, key: string): ImportedValue {
    return this.resolve(getEntry(this.resolve(value), key));
  }

  /** ISO 32000-2 §7.5.4 */
  #readTable(): ImportedValue {
    const tail = this.#text.length - Math.min(TAIL_CHARS, this.#text.length);
    const start = this.#text.lastIndexOf('startxref');
    if (start < tail) throw new SyntaxError('no end');
    const parser = new PdfValueParser(this.#text, start + 'startxref'.length);
    parser.position = parser.readInteger();
    parser.expect('xref');
    for (;;) {
      const word = parser.readWord();
      if (word === 'trailer') return parser.readValue();
      const first = Number(word);
      const count = parser.readInteger();
      if (!/^\d{1,9}$/.test(word) || first + count > OBJECTS_MAX) throw new SyntaxError('too many objects');
      for (let i = 0; i < count; i += 1) {
        const offset = parser.readInteger();
        parser.readInteger();
        if (parser.readWord() === 'n') this.#offsets.set(first + i, offset);
      }
    }
  }

  #read(number: number): ParsedObject {
    const offset = this.#offsets.get(number);
    if (offset === undefined) return { value: null, stream: null }; // §7.3.10: as if it were null.
    const parser = new PdfValueParser(this.#text, offset);
    if (parser.readInteger() !== number) throw new SyntaxError('another object');
    parser.readInteger();
    parser.expect('obj');
    const value = parser.readValue();
    if (parser.readWord() !== 'stream') return { value, stream: null };
    if (this.#text[parser.position] === '\r') parser.position += 1;
    if (this.#text[parser.position] === '\n') parser.position += 1;
    const length = asNumber(this.resolve(getEntry(value, 'Length')));
    const end = parser.position + length;
    if (!Number.isSafeInteger(length) || length < 0 || end > this.#octets.length) {
      throw new SyntaxError('missing stream length');
    }
    return { value, stream: this.#octets.subarray(parser.position, end) };
  }
}

type Kind = 'numeral' | 'name' | 'text' | 'ref' | 'list' | 'entries';

export function hasKind<K extends Kind>(
  value: ImportedValue,
  kind: K,
): value is Extract<ImportedValue, Record<K, unknown>> {
  return value !== null && typeof value === 'object' && kind in value;
}

export function getEntry(value: ImportedValue, key: string): ImportedValue {
  if (!hasKind(value, 'entries')) return null;
  return value.entries.find(([name]) => name === key)?.[1] ?? null;
}

export function asNumber(value: ImportedValue): number {
  if (!hasKind(value, 'numeral')) throw new SyntaxError('no number');
  return Number(value.numeral);
}

export function asName(value: ImportedValue): string {
  return hasKind(value, 'name') ? value.name : '';
}

export function asList(value: ImportedValue): readonly ImportedValue[] {
  if (value === null) return [];
  return hasKind(value, 'list') ? value.list : [value];
}

/** §7.9.2.2 */
export function decodeTextString(value: ImportedValue): string | null {
  if (!hasKind(value, 'text')) return null;
  const octets = Buffer.from(value.text);
  if (octets.length === 0) return null;
  if (octets[0] !== 0xfe || octets[1] !== 0xff) return octets.toString('latin1');
  const even = octets.subarray(2, octets.length - (octets.length % 2));
  return Buffer.from(even).swap16().toString('utf16le');
}
