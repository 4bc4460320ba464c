/**
 * Parses header blocks into raw fields with their offsets, and writes new fields.
 *
 * Parsing never changes a byte and never fails on a bad line: lines that are not fields are listed as malformed. See
 * RFC 5322 §2.2 and §3.6.8 (allowing white space before the colon, §4.5) and RFC 6532.
 */

import { encodeWords } from './encoded-word.ts';
import { asBuffer, decodeFieldText, isAscii, latin1Text, trimCharacters, utf8Bytes } from './text.ts';

/** Postfix truncates at 100 KiB and Exchange rejects at 256 KiB. Long `To` and `Received` lists stay far below that. */
export const HEADER_BYTES_MAX = 262_144;
/** The longest real headers (lists, many hops, ARC sets) have about 200 fields. */
export const HEADER_FIELDS_MAX = 1_000;

const TAB = 0x09;
const LF = 0x0a;
const SPACE = 0x20;
const SLASH = 0x2f;
const COLON = 0x3a;
const GREATER_THAN = 0x3e;
const CAPITAL_F = 0x46;
const DEL = 0x7f;

/** One field. `start` and `end` are offsets in the message; `end` includes the final line ending. */
export class HeaderField {
  readonly start: number;
  readonly end: number;
  readonly #raw: Uint8Array;
  readonly #colon: number;
  #name: string | null = null;
  #key: string | null = null;
  #value: string | null = null;

  constructor(raw: Uint8Array, colon: number, start: number) {
    this.#raw = raw;
    this.#colon = colon;
    this.start = start;
    this.end = start + raw.length;
  }

  shiftedBy(distance: number): HeaderField {
    return new HeaderField(this.#raw, this.#colon, this.start + distance);
  }

  /** The original octets, including the name, folding and final line ending. */
  get raw(): Uint8Array {
    return this.#raw;
  }

  get name(): string {
    this.#name ??= latin1Text(this.#raw.subarray(0, this.#colon)).trimEnd();
    return this.#name;
  }

  /** The name in lower case, for comparisons. */
  get key(): string {
    this.#key ??= this.name.toLowerCase();
    return this.#key;
  }

  /** The value, unfolded (RFC 5322 §2.2.3: only line endings are removed) and trimmed. Encoded words are not decoded. */
  get value(): string {
    this.#value ??= trimCharacters(
      decodeFieldText(this.#raw.subarray(this.#colon + 1)).replace(/\r?\n/g, ''),
    );
    return this.#value;
  }
}

export interface Header {
  readonly start: number;
  /** The offset after the last field's line ending. The empty line is not included. */
  readonly end: number;
  readonly fields: readonly HeaderField[];
  /** Lines that neither start nor continue a field. */
  readonly malformed: readonly { readonly start: number; readonly end: number; readonly raw: Uint8Array }[];
}

/** Parses a header block without its empty line. Returns null if it exceeds the limits. The result refers to `bytes`. */
export function parseHeader(
  bytes: Uint8Array,
  start: number,
  bytesMax: number = HEADER_BYTES_MAX,
): Header | null {
  if (bytes.length > bytesMax) return null;
  const buffer = asBuffer(bytes);
  const fields: HeaderField[] = [];
  const malformed: { start: number; end: number; raw: Uint8Array }[] = [];
  let offset = 0;
  while (offset < buffer.length) {
    let end = endOfLine(buffer, offset);
    while (end < buffer.length && isBlank(buffer[end]!)) end = endOfLine(buffer, end);
    const colon = findColon(buffer, offset, end);
    if (colon === -1)
      malformed.push({ start: start + offset, end: start + end, raw: bytes.subarray(offset, end) });
    else fields.push(new HeaderField(bytes.subarray(offset, end), colon - offset, start + offset));
    if (fields.length + malformed.length > HEADER_FIELDS_MAX) return null;
    offset = end;
  }
  return { start, end: start + bytes.length, fields, malformed };
}

/** All fields of that name (lower case), in order. */
export function fieldsNamed(header: Header, key: string): HeaderField[] {
  return header.fields.filter((field) => field.key === key);
}

/** The value of the first field with that name (lower case), or null. */
export function firstValue(header: Header, key: string): string | null {
  return header.fields.find((field) => field.key === key)?.value ?? null;
}

function endOfLine(buffer: Uint8Array, from: number): number {
  const lf = buffer.indexOf(LF, from);
  return lf === -1 ? buffer.length : lf + 1;
}

const isBlank = (octet: number): boolean => octet === SPACE || octet === TAB;

/** The separator line of an mbox file: `From user Fri Dec 18 10:00:00 2026`. */
const MBOX_SEPARATOR = /^>*From \S+ .*\d\d:\d\d/;
const MBOX_SEPARATOR_OCTETS_MAX = 200;

export function isMboxSeparator(line: Uint8Array): boolean {
  if (line[0] !== CAPITAL_F && line[0] !== GREATER_THAN) return false;
  return MBOX_SEPARATOR.test(latin1Text(line.subarray(0, MBOX_SEPARATOR_OCTETS_MAX)));
}

/** Whether a line starts a field. A URL does not count. */
export function beginsField(line: Uint8Array): boolean {
  const colon = findColon(line, 0, line.length);
  return colon !== -1 && !(line[colon + 1] === SLASH && line[colon + 2] === SLASH);
}

/** The position of the colon if a field name (RFC 5322 §3.6.8 `ftext`) precedes it, otherwise -1. */
function findColon(buffer: Uint8Array, start: number, end: number): number {
  let offset = start;
  while (offset < end && buffer[offset]! > SPACE && buffer[offset]! < DEL && buffer[offset] !== COLON)
    offset += 1;
  if (offset === start) return -1;
  while (offset < end && isBlank(buffer[offset]!)) offset += 1; // RFC 5322 §4.5
  return offset < end && buffer[offset] === COLON ? offset : -1;
}

/** Thrown when a field cannot be written safely. Callers that pass untrusted text must handle it. */
export class HeaderFieldRefused extends Error {
  readonly code: 'field-name' | 'line-break' | 'control-character' | 'not-ascii' | 'line-too-long';
  constructor(code: HeaderFieldRefused['code']) {
    super(`header field refused: ${code}`);
    this.name = 'HeaderFieldRefused';
    this.code = code;
  }
}

/** The recommended and the maximum line length of RFC 5322 §2.1.1, excluding CRLF. */
const LINE_LENGTH_RECOMMENDED = 78;
const LINE_LENGTH_MAX = 998;

/**
 * Writes an unstructured field (Subject, Comments), folded at 78 characters and encoded (RFC 2047) unless it is plain
 * ASCII. Parsing and decoding the result yields the same text.
 */
export function textField(name: string, text: string): Uint8Array {
  assertNoControls(text);
  const isPlain =
    isAscii(text) && !text.includes('=?') && text.trim() === text && !/ {2}|[^ ]{900}|\t/.test(text);
  return writeField(name, isPlain ? text : encodeWords(text));
}

/** Writes a structured field (addresses, parameters). The value must be ASCII; it is folded at spaces and not otherwise changed. */
export function structuredField(name: string, value: string): Uint8Array {
  assertNoControls(value);
  if (!isAscii(value)) throw new HeaderFieldRefused('not-ascii');
  return writeField(name, value);
}

/** Like `structuredField`, but allows UTF-8 for addresses that have no ASCII form (RFC 6532). */
export function utf8Field(name: string, value: string): Uint8Array {
  assertNoControls(value);
  return writeField(name, value);
}

/** Writes a field with one canonical address. UTF-8 is kept (RFC 6532), for messages sent with SMTPUTF8. */
export function addressField(name: string, address: string): Uint8Array {
  assertNoControls(address);
  return writeField(name, `<${address}>`);
}

/** Like `addressField`, with a display name (RFC 5322 §3.4) that is quoted, or encoded (RFC 2047 §5) if it is not ASCII. */
export function namedAddressField(name: string, displayName: string, address: string): Uint8Array {
  assertNoControls(displayName);
  assertNoControls(address);
  const phrase = isAscii(displayName)
    ? `"${displayName.replace(/["\\]/g, '\\$&')}"`
    : encodeWords(displayName);
  return writeField(name, `${phrase} <${address}>`);
}

function assertNoControls(text: string): void {
  if (/[\r\n\u2028\u2029\u0085]/.test(text)) throw new HeaderFieldRefused('line-break');
  if (/[\u0000-\u0008\u000b-\u001f\u007f]/.test(text)) throw new HeaderFieldRefused('control-character');
}

function writeField(name: string, value: string): Uint8Array {
  if (!/^[\x21-\x39\x3b-\x7e]{1,100}$/.test(name)) throw new HeaderFieldRefused('field-name');
  const lines: string[] = [];
  let line = `${name}:`;
  // Each word keeps its leading white space, so that unfolding restores the value.
  for (const word of ` ${value}`.match(/[ \t]+[^ \t]*/g)!) {
    const isTooLong = line.length + word.length > LINE_LENGTH_RECOMMENDED;
    const hasValue = line.length > name.length + 1 || lines.length > 0;
    if (isTooLong && hasValue && word.trim() !== '') {
      lines.push(line);
      line = word;
      continue;
    }
    line += word;
  }
  lines.push(line);
  if (lines.some((foldedLine) => foldedLine.length > LINE_LENGTH_MAX))
    throw new HeaderFieldRefused('line-too-long');
  return utf8Bytes(`${lines.join('\r\n')}\r\n`);
}

/** Formats an RFC 5322 §3.3 date. Always UTC, because a gateway has no time zone of its own. */
export function formatHeaderDate(ms: number): string {
  return new Date(ms).toUTCString().replace('GMT', '+0000');
}
