/**
 * Normalises fields so that any relay accepts them: ASCII, folded, with CRLF line endings. Some senders write raw UTF-8
 * or Latin-1, or hundreds of recipients on one line. The next server would reject or rewrite that, breaking any
 * signature.
 *
 * Valid fields are preserved byte for byte. Text becomes encoded words (RFC 2047), parameters use RFC 2231, and domains
 * become A-labels (RFC 5890). Only a local part has no alternative to UTF-8 (RFC 6531).
 */
import { domainToASCII } from 'node:url';
import { decodeEncodedWords, encodeWordsOnce } from './encoded-word.ts';
import { type HeaderField, structuredField, utf8Field } from './header.ts';
import { formatParameterised, parseParameterised } from './parameters.ts';
import { isAscii, latin1Text } from './text.ts';

/** RFC 5322 §2.1.1 allows 998, but there must be room for an `HP-Outer: ` prefix. */
const LINE_OCTETS_MAX = 980;
const NAME_CHARACTERS_MAX = 100;
const BLANKS_MAX = 50;
const WORD_LENGTH_MAX = 900;

const CR = 0x0d;
const LF = 0x0a;
const SPACE = 0x20;
const TILDE = 0x7e;

const PARAMETERISED = /^content-(?:type|disposition)$/;
const ADDRESS_FIELDS =
  /^(?:resent-)?(?:from|sender|reply-to|to|cc|bcc)$|^(?:disposition-notification|return-receipt|errors|mail-followup|mail-reply)-to$/;
const ID_FIELDS = /^(?:resent-)?message-id$|^(?:in-reply-to|references|content-id)$/;

/** Lines longer than `octetsMax` are refolded without changing the unfolded value. */
export function normaliseField(field: HeaderField, octetsMax = LINE_OCTETS_MAX): Uint8Array {
  if (isShortLine(field.raw, octetsMax)) return field.raw;
  const text = latin1Text(field.raw);
  const isLong = text.length > octetsMax && text.split('\n').some((line) => line.length - 1 > octetsMax);
  if ((!isLong && isAscii(text)) || field.name.length > NAME_CHARACTERS_MAX) return terminatedField(field);
  const value = field.value
    .replace(/[\u0000-\u0008\u000a-\u001f\u007f\u0085\u2028\u2029]/g, ' ')
    .replace(/[ \t]+/g, (blanks) => blanks.slice(0, BLANKS_MAX)); // A longer run might not fit on a line.
  if (PARAMETERISED.test(field.key)) return structuredField(field.name, toAsciiParameters(value));
  if (ADDRESS_FIELDS.test(field.key)) return utf8Field(field.name, makeFoldable(toAsciiAddresses(value)));
  if (ID_FIELDS.test(field.key))
    return structuredField(field.name, makeFoldable(value.replace(/[^\0-\x7f]+/gu, percentEncode)));
  const staysAsWritten = isStructured(field.key) ? isAscii(value) : isAscii(text) && !hasOverlongWord(value);
  return structuredField(field.name, staysAsWritten ? makeFoldable(value) : encodeWordsOnce(value));
}

/** The common case: a single ASCII line that ends with CRLF. */
function isShortLine(raw: Uint8Array, octetsMax: number): boolean {
  const end = raw.length - 2;
  if (raw.length > octetsMax || raw[end] !== CR || raw[end + 1] !== LF) return false;
  for (let offset = 0; offset < end; offset += 1)
    if (raw[offset]! < SPACE || raw[offset]! > TILDE) return false;
  return true;
}

function toAsciiParameters(value: string): string {
  const parsed = parseParameterised(value);
  // Clients do not look for encoded words inside an RFC 2231 value.
  const parameters = [...parsed.parameters].map(
    ([name, parameter]) => [name, isAscii(parameter) ? parameter : decodeEncodedWords(parameter)] as const,
  );
  return formatParameterised(parsed.value, parameters);
}

/** Fields whose syntax encoded words would break. */
const isStructured = (key: string): boolean =>
  /^(?:received|return-path|date|mime-version|autocrypt|openpgp|authentication-results)$|^(?:arc|dkim|list|content|x-ms|x-sealgate)-|-signature$/.test(
    key,
  );

/** An ID is encoded the same way in every field, so that threading still works. */
const percentEncode = (text: string): string => encodeURIComponent(text.toWellFormed());

/** Ends every line of a field with CRLF, including an unterminated last line. A bare CR becomes a space. */
export function terminatedField(field: HeaderField): Uint8Array {
  const text = latin1Text(field.raw);
  const terminated = text.replace(/\r*\n/g, '\r\n').replace(/\r(?!\n)/g, ' ');
  if (terminated === text && terminated.endsWith('\r\n')) return field.raw;
  return Buffer.from(terminated.endsWith('\r\n') ? terminated : `${terminated}\r\n`, 'latin1');
}

/**
 * The elements of an address list: a phrase or bare address with its quoted strings, a comment, or an address in angle
 * brackets.
 *
 * An unmatched opening character is skipped. The search for its closing character stops where the next opening one
 * could begin, and `\"` never opens a string. Otherwise a field full of them would take quadratic time.
 */
const ADDRESS_TOKENS = /\((?:[^()\\]|\\[^(])*\)|<[^<>]*>|(?:"(?:[^"\\]|\\.)*"|\\.|[^"(<,;:\\])+/gu;
const QUOTED = /\\.|"((?:[^"\\]|\\.)*)"/gu;

function toAsciiAddresses(value: string): string {
  return value.replace(ADDRESS_TOKENS, (token, offset: number) => {
    if (isAscii(token)) return token;
    if (token.startsWith('(')) return `(${encodeWordsOnce(token.slice(1, -1))})`;
    if (token.startsWith('<')) return toAsciiDomain(token);
    const text = token.trim();
    const padding = token.split(text);
    const isName = value[offset + token.length] === '<' || !text.includes('@');
    if (!isName) return padding.join(toAsciiDomain(text));
    const plain = text.replace(QUOTED, (match, inner?: string) => inner?.replace(/\\(.)/gu, '$1') ?? match);
    return padding.join(encodeWordsOnce(plain));
  });
}

const toAsciiDomain = (text: string): string =>
  text.replace(/@([^\s@<>]+)(?=[\s>]*$)/u, (match, domain: string) => {
    const ascii = domainToASCII(domain);
    return ascii === '' ? match : `@${ascii}`;
  });

const hasOverlongWord = (value: string): boolean =>
  (value.match(/\S+/gu) ?? []).some((word) => word.length >= WORD_LENGTH_MAX);

/** Inserts white space for folding where the syntax allows it and, failing that, anywhere, as any relay would. */
function makeFoldable(value: string): string {
  if (!hasOverlongWord(value)) return value;
  const spaced = value.replace(/\\.|"(?:[^"\\]|\\.)*"|,(?=\S)|>(?=<)|;(?=\S)/gu, (match) =>
    match.length === 1 ? `${match} ` : match,
  );
  return spaced.replace(/\S+/gu, (word) => word.match(/.{1,900}/gu)!.join(' '));
}
