/**
 * Parses and formats fields with parameters: Content-Type and Content-Disposition (RFC 2045 §5.1, RFC 2183, RFC 2231).
 *
 * Parsing is lenient because senders are careless; irregularities set `malformed`. The first of duplicate parameters
 * wins.
 */
import { Buffer, isUtf8 } from 'node:buffer';
import { decodeCharset } from './charset.ts';
import { isAscii } from './text.ts';

export interface Parameterised {
  /** The text before the first `;`, in lower case and without comments. */
  readonly value: string;
  /** Names in lower case; RFC 2231 continuations joined and decoded. */
  readonly parameters: ReadonlyMap<string, string>;
  readonly malformed: boolean;
}

/** One piece of an RFC 2231 value. An `extended` one is percent-encoded. */
interface Section {
  readonly text: string;
  readonly extended: boolean;
}

/** RFC 2231 §3 and §4: `name*`, `name*0`, `name*0*`. */
const SECTION_NAME = /^([^*\s]+)\*(?:(\d{1,3})(\*)?)?$/;
const PERCENT = 0x25;

/** Real fields have at most about ten parameters, or thirty sections of one long file name. */
const PARAMETERS_MAX = 100;

export function parseParameterised(text: string): Parameterised {
  const parts = splitParts(text);
  let malformed = parts.malformed || parts.list.length > PARAMETERS_MAX + 1;
  const plain = new Map<string, string>();
  const sections = new Map<string, Map<number, Section>>();
  for (const part of parts.list.slice(1, PARAMETERS_MAX + 1)) {
    const equals = part.indexOf('=');
    if (equals === -1) {
      malformed ||= part.trim() !== '';
      continue;
    }
    const name = part.slice(0, equals).trim().toLowerCase();
    const rawValue = part.slice(equals + 1).trim();
    const value = /^(?:file)?name$/.test(name) ? unquoteFileName(rawValue) : unquote(rawValue);
    const match = SECTION_NAME.exec(name);
    if (match === null) {
      if (plain.has(name)) malformed = true;
      else plain.set(name, value);
      continue;
    }
    const [, base = '', number, star] = match;
    const index = Number(number ?? 0);
    const list = sections.get(base) ?? new Map<number, Section>();
    sections.set(base, list);
    if (list.has(index)) malformed = true;
    else list.set(index, { text: value, extended: number === undefined || star !== undefined });
  }
  const parameters = new Map(plain);
  for (const [name, list] of sections) {
    const joined = joinSections(list);
    if (joined === null) malformed = true;
    else parameters.set(name, joined); // The extended form is preferred (RFC 6266 §4.3).
  }
  return { value: parts.list[0]!.trim().toLowerCase(), parameters, malformed };
}

/** RFC 2231 §4.1: the first section names the charset, and all sections are decoded together. */
function joinSections(list: ReadonlyMap<number, Section>): string | null {
  const first = list.get(0);
  if (first === undefined) return null;
  let charset = 'utf-8';
  const bytes: Buffer[] = [];
  for (let i = 0; i < list.size; i += 1) {
    const section = list.get(i);
    if (section === undefined) return null;
    let text = section.text;
    if (i === 0 && section.extended) {
      const quotes = /^([^']*)'[^']*'/.exec(text);
      if (quotes !== null) {
        if (quotes[1] !== '') charset = quotes[1]!;
        text = text.slice(quotes[0].length);
      }
    }
    bytes.push(section.extended ? percentDecode(text) : Buffer.from(text, 'utf8'));
  }
  const joined = Buffer.concat(bytes);
  return decodeCharset(charset, joined) ?? joined.toString(isUtf8(joined) ? 'utf8' : 'latin1');
}

export function percentDecode(text: string): Buffer {
  const source = Buffer.from(text, 'utf8');
  const out = Buffer.alloc(source.length);
  let n = 0;
  for (let i = 0; i < source.length; i += 1) {
    const hex = source[i] === PERCENT ? source.toString('latin1', i + 1, i + 3) : '';
    if (/^[0-9a-f]{2}$/i.test(hex)) {
      out[n++] = Number.parseInt(hex, 16);
      i += 2;
    } else out[n++] = source[i]!;
  }
  return out.subarray(0, n);
}

const FILE_NAME = /(?<=[\s;])(?:file)?name[*=]/iy;
const MORE_TEXT = / ?[^\s;"]/y;

function matchesAt(sticky: RegExp, text: string, offset: number): boolean {
  sticky.lastIndex = offset;
  return sticky.test(text);
}

/** Splits at `;` outside quotes and comments; comments are dropped, quotes kept. */
function splitParts(text: string): { list: string[]; malformed: boolean } {
  if (!/["(]|\s(?:file)?name[*=]/i.test(text)) return { list: text.split(';'), malformed: false };
  const list: string[] = [];
  let current = '';
  let malformed = false;
  let inValue = false; // Inside an unquoted value, a parenthesis is an ordinary character.
  // Scripts omit the semicolon before a file name. After a media type, the tree reader repairs that.
  const isDisposition = /^\s*(?:attachment|inline)\s/i.test(text);
  let isFileName = false;
  for (let i = 0; i < text.length; i += 1) {
    const c = text[i]!;
    if (c === ';' || c === '"') isFileName = false;
    else if (!isFileName && (isDisposition || list.length > 0) && matchesAt(FILE_NAME, text, i)) {
      isFileName = true;
      if (current.trim() !== '') list.push(current);
      current = '';
    }
    if (c === '=') inValue = true;
    else if (inValue && (c === ';' || (/\s/.test(c) && text[i - 1] !== '='))) inValue = false;
    if (c === ';') {
      list.push(current);
      current = '';
    } else if (c === '"') {
      const end = endOfQuoted(text, i);
      malformed ||= end === text.length;
      current += text.slice(i, end + 1);
      i = end;
    } else if (c === '(' && !inValue) {
      const end = endOfComment(text, i);
      malformed ||= end === text.length;
      // As in `Scan (2).pdf`, which is not a comment.
      if (isFileName && matchesAt(MORE_TEXT, text, end + 1)) current += text.slice(i, end + 1);
      i = end;
    } else current += c;
  }
  list.push(current);
  return { list, malformed };
}

/** The position of the closing quote, or the length of the text if there is none. */
export function endOfQuoted(text: string, start: number): number {
  for (let i = start + 1; i < text.length; i += 1) {
    if (text[i] === '\\') i += 1;
    else if (text[i] === '"') return i;
  }
  return text.length;
}

/** Like `endOfQuoted`, for a comment. Comments nest (RFC 5322 §3.2.2). */
export function endOfComment(text: string, start: number): number {
  let depth = 0;
  for (let i = start; i < text.length; i += 1) {
    if (text[i] === '\\') i += 1;
    else if (text[i] === '(') depth += 1;
    else if (text[i] === ')') {
      depth -= 1;
      if (depth === 0) return i;
    }
  }
  return text.length;
}

/** Scripts do not escape the quotes inside a name: `"Offer "Alpha".pdf"`. */
function unquoteFileName(text: string): string {
  const rest = text.startsWith('"') ? text.slice(endOfQuoted(text, 0) + 1) : '';
  return /^[^=]*\.\w+"$/.test(rest) ? text.slice(1, -1) : unquote(text);
}

function unquote(text: string): string {
  if (!text.startsWith('"')) return text;
  const end = endOfQuoted(text, 0);
  return text.slice(1, end).replace(/\\(.)/g, '$1');
}

/** Real media type names have up to 80 characters. */
const TOKEN_CHARACTERS_MAX = 100;
/** A line can hold 998 characters, and each may need a backslash. File names have at most 255. */
const VALUE_CHARACTERS_MAX = 400;
/** A longer encoded value is split into sections. */
const UNSPLIT_CHARACTERS_MAX = 60;

/** Formats `name=value`, quoted where necessary and RFC 2231-encoded if not ASCII. The field writers reject CR and LF. */
export function formatParameter(name: string, value: string): string {
  if (/^[\w!#$%&'*+.^`{|}~-]+$/.test(value)) return `${name}=${value}`;
  if (isAscii(value)) return `${name}="${value.replace(/["\\]/g, '\\$&')}"`;
  let encoded = '';
  for (const octet of Buffer.from(value.toWellFormed(), 'utf8')) {
    const c = String.fromCharCode(octet);
    encoded += /[\w.-]/.test(c) ? c : `%${octet.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  if (encoded.length <= UNSPLIT_CHARACTERS_MAX) return `${name}*=UTF-8''${encoded}`;
  // RFC 2231 §4.1: split into sections to keep lines short, but never inside `%XX`.
  const sections = encoded.match(/(?:%[0-9A-F]{2}|[^%]){1,20}/g)!;
  return sections.map((section, i) => `${name}*${i}*=${i === 0 ? "UTF-8''" : ''}${section}`).join('; ');
}

/** Formats a field value from parsed input, however malformed. The result is ASCII, free of controls and bounded in length. */
export function formatParameterised(value: string, parameters: Iterable<readonly [string, string]>): string {
  const toToken = (text: string): string =>
    text.replace(/[^\w!#$&'*+.^`{|}~/-]/g, '_').slice(0, TOKEN_CHARACTERS_MAX);
  const toPlainText = (text: string): string =>
    text.replace(/[\u0000-\u001f\u007f\u0085\u2028\u2029]/g, ' ').slice(0, VALUE_CHARACTERS_MAX);
  const named = [...parameters].filter(([name]) => name !== '');
  const list = named.map(([name, text]) => formatParameter(toToken(name), toPlainText(text)));
  return [toToken(value), ...list].join('; ');
}
