/**
 * Parses PDF values (ISO 32000-2 §7.3) from a Latin-1 string.
 *
 * Throws SyntaxError on any malformed input; nothing is repaired.
 */
import { Buffer } from 'node:buffer';
import { type ImportedValue, NUMERAL } from './imported-pages.ts';

/** The deepest real value is a font's widths, at four levels. */
const DEPTH_MAX = 40;
const SPACE = /[\0\t\n\f\r ]/;
const DELIMITER = /[\0\t\n\f\r ()<>[\]{}/%]/;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', f: '\f' };

export class PdfValueParser {
  readonly text: string;
  position: number;

  constructor(text: string, position: number) {
    this.text = text;
    this.position = position;
  }

  readValue(depth = 0): ImportedValue {
    if (depth > DEPTH_MAX) throw new SyntaxError('nested too deeply');
    this.skipSpace();
    const next = this.text[this.position];
    if (next === '/') return { name: this.#readName() };
    if (next === '(') return { text: this.#readLiteralString() };
    if (next === '[') return this.#readList(depth);
    if (next === '<')
      return this.text[this.position + 1] === '<'
        ? this.#readDictionary(depth)
        : { text: this.#readHexString() };
    const word = this.readWord();
    if (word === 'null') return null;
    if (word === 'true' || word === 'false') return word === 'true';
    if (!NUMERAL.test(word)) throw new SyntaxError('no value');
    return this.#readReference(word) ?? { numeral: word };
  }

  /** Reads up to the next delimiter; empty if one comes first. */
  readWord(): string {
    this.skipSpace();
    const from = this.position;
    while (this.position < this.text.length && !DELIMITER.test(this.text[this.position]!)) this.position += 1;
    return this.text.slice(from, this.position);
  }

  expect(word: string): void {
    if (this.readWord() !== word) throw new SyntaxError(`no ${word}`);
  }

  readInteger(): number {
    const word = this.readWord();
    if (!/^\d{1,12}$/.test(word)) throw new SyntaxError('no integer');
    return Number(word);
  }

  skipSpace(): void {
    for (;;) {
      const next = this.text[this.position];
      if (next === undefined) return;
      if (next === '%') {
        while (this.position < this.text.length && !/[\r\n]/.test(this.text[this.position]!))
          this.position += 1;
      } else if (SPACE.test(next)) this.position += 1;
      else return;
    }
  }

  /** Reads the rest of `12 0 R`, after the first number. */
  #readReference(first: string): { ref: number } | null {
    if (!/^\d+$/.test(first)) return null;
    const pattern = /[\0\t\n\f\r ]+0[\0\t\n\f\r ]+R(?![^\0\t\n\f\r ()<>[\]{}/%])/y;
    pattern.lastIndex = this.position;
    if (!pattern.test(this.text)) return null;
    this.position = pattern.lastIndex;
    return { ref: Number(first) };
  }

  #readName(): string {
    this.position += 1;
    const from = this.position;
    while (this.position < this.text.length && !DELIMITER.test(this.text[this.position]!)) this.position += 1;
    const octets = this.text
      .slice(from, this.position)
      .replace(/#([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
    return Buffer.from(octets, 'latin1').toString('utf8');
  }

  #readList(depth: number): ImportedValue {
    this.position += 1;
    const list: ImportedValue[] = [];
    for (;;) {
      this.skipSpace();
      if (this.text[this.position] === ']') break;
      list.push(this.readValue(depth + 1));
    }
    this.position += 1;
    return { list };
  }

  #readDictionary(depth: number): ImportedValue {
    this.position += 2;
    const entries: [string, ImportedValue][] = [];
    for (;;) {
      this.skipSpace();
      if (this.text.startsWith('>>', this.position)) break;
      if (this.text[this.position] !== '/') throw new SyntaxError('no key');
      const key = this.#readName();
      entries.push([key, this.readValue(depth + 1)]);
    }
    this.position += 2;
    return { entries };
  }

  #readHexString(): Buffer {
    const end = this.text.indexOf('>', this.position);
    if (end < 0) throw new SyntaxError('unterminated string');
    const digits = this.text.slice(this.position + 1, end).replace(/[\0\t\n\f\r ]/g, '');
    if (!/^[0-9a-f]*$/i.test(digits)) throw new SyntaxError('invalid hexadecimal string');
    this.position = end + 1;
    return Buffer.from(digits.length % 2 === 0 ? digits : `${digits}0`, 'hex');
  }

  /** §7.3.4.2 */
  #readLiteralString(): Buffer {
    let out = '';
    let open = 0;
    for (this.position += 1; this.position < this.text.length; this.position += 1) {
      const c = this.text[this.position]!;
      if (c === '\\') out += this.#readEscape();
      else if (c === ')' && open === 0) {
        this.position += 1;
        return Buffer.from(out, 'latin1');
      } else {
        if (c === '(') open += 1;
        if (c === ')') open -= 1;
        out += c;
      }
    }
    throw new SyntaxError('unterminated string');
  }

  /** Reads an escape sequence after a backslash, stopping on its last character. */
  #readEscape(): string {
    const octal = /[0-7]{1,3}/y;
    octal.lastIndex = this.position + 1;
    const digits = octal.exec(this.text)?.[0];
    if (digits !== undefined) {
      this.position += digits.length;
      return String.fromCharCode(Number.parseInt(digits, 8) & 0xff);
    }
    this.position += 1;
    const c = this.text[this.position] ?? '';
    if (c === '\r' && this.text[this.position + 1] === '\n') this.position += 1;
    return c === '\r' || c === '\n' ? '' : (ESCAPES[c] ?? c);
  }
}
