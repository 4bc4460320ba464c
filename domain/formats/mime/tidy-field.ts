/**
 * Fields as every relay takes them: ASCII, whole line ends, folded. Programs of senders write raw UTF-8 or Latin-1, and
 * lists of hundreds of recipients in one line; the next server refuses that or breaks it, and with it a signature.
 *
 * What is in order keeps its octets. Text becomes encoded words (RFC 2047), a parameter RFC 2231, a domain A-labels
 * (RFC 5890). Only a local part has no other form than UTF-8 (RFC 6531).
 */
import { domainToASCII } from 'node:url';
import { decodeEncodedWords, encodeWordsOnce } from './encoded-word.ts';
import { type HeaderField, structuredField, utf8Field } from './header.ts';
import { formatParameterised, parseParameterised } from './parameters.ts';
import { isAscii, latin1Text } from './text.ts';

/** RFC 5322 §2.1.1 allows 998; `HP-Outer: ` must fit before it. */
const LINE_OCTETS_MAX = 980;

/** Lines longer than `octetsMax` are folded anew; unfolded the value is the same. */
export function normaliseField(field: HeaderField, octetsMax = LINE_OCTETS_MAX): Uint8Array {
  if (isShortLine(field.raw, octetsMax)) return field.raw;
  const text = latin1Text(field.raw);
  const isLong = text.length > octetsMax && text.split('\n').some((line) => line.length - 1 > octetsMax);
  if ((!isLong && isAscii(text)) || field.name.length > NAME_CHARACTERS_MAX) return terminatedField(field);
  const value = field.value
    .replace(/[\u0000-\u0008\u000a-\u001f\u007f\u0085\u2028\u2029]/g, ' ')
    .replace(/[ \t]+/g, (blanks) => blanks.slice(0, BLANKS_MAX)); // No line could hold them.
  if (PARAMETERISED.test(field.key)) {
    const parsed = parseParameterised(value);
    // Clients do not look for encoded words inside an RFC 2231 value.
    const parameters = [...parsed.parameters].map(
      ([name, given]) => [name, isAscii(given) ? given : decodeEncodedWords(given)] as const,
    );
    return structuredField(field.name, formatParameterised(parsed.value, parameters));
  }
  if (PEOPLE.test(field.key)) return utf8Field(field.name, breakable(asciiAddresses(value)));
  if (IDS.test(field.key)) return structuredField(field.name, breakable(value.replace(/[^\0-\x7f]+/gu, hex)));
  const staysAsWritten = isStructured(field.key) ? isAscii(value) : isAscii(text) && !isUnbroken(value);
  return structuredField(field.name, staysAsWritten ? breakable(value) : encodeWordsOnce(value));
}

/** Most fields: one line of ASCII with its CRLF. */
function isShortLine(raw: Uint8Array, octetsMax: number): boolean {
  const end = raw.length - 2;
  if (raw.length > octetsMax || raw[end] !== 0x0d || raw[end + 1] !== 0x0a) return false;
  for (let at = 0; at < end; at += 1) if (raw[at]! < 0x20 || raw[at]! > 0x7e) return false;
  return true;
}

const NAME_CHARACTERS_MAX = 100;
const BLANKS_MAX = 50;
const PARAMETERISED = /^content-(?:type|disposition)$/;
const PEOPLE =
  /^(?:resent-)?(?:from|sender|reply-to|to|cc|bcc)$|^(?:disposition-notification|return-receipt|errors|mail-followup|mail-reply)-to$/;
const IDS = /^(?:resent-)?message-id$|^(?:in-reply-to|references|content-id)$/;
/** Encoded words would break their syntax. */
const isStructured = (key: string): boolean =>
  /^(?:received|return-path|date|mime-version|autocrypt|openpgp|authentication-results)$|^(?:arc|dkim|list|content|x-ms|x-sealgate)-|-signature$/.test(
    key,
  );

/** The same for an id wherever it stands, so that threads hold together. */
const hex = (text: string): string => encodeURIComponent(text.toWellFormed());

/** A field that ended with its mail, or with LF alone, gets whole line ends; a CR alone becomes a space. */
export function terminatedField(field: HeaderField): Uint8Array {
  const text = latin1Text(field.raw);
  const whole = text.replace(/\r*\n/g, '\r\n').replace(/\r(?!\n)/g, ' ');
  if (whole === text && whole.endsWith('\r\n')) return field.raw;
  return Buffer.from(whole.endsWith('\r\n') ? whole : `${whole}\r\n`, 'latin1');
}

/**
 * Pieces of an address list: a phrase or bare address with its quoted strings, a comment, an address in brackets.
 *
 * An opening character without its other half is passed over. A search for that half ends where the next one could begin,
 * and `\"` is never taken for a beginning: else a field full of them would be read once for each.
 */
const PIECES = /\((?:[^()\\]|\\[^(])*\)|<[^<>]*>|(?:"(?:[^"\\]|\\.)*"|\\.|[^"(<,;:\\])+/gu;
const QUOTED = /\\.|"((?:[^"\\]|\\.)*)"/gu;

function asciiAddresses(value: string): string {
  return value.replace(PIECES, (piece, at: number) => {
    if (isAscii(piece)) return piece;
    if (piece.startsWith('(')) return `(${encodeWordsOnce(piece.slice(1, -1))})`;
    if (piece.startsWith('<')) return asciiDomain(piece);
    const text = piece.trim();
    const around = piece.split(text);
    const isName = value[at + piece.length] === '<' || !text.includes('@');
    if (!isName) return around.join(asciiDomain(text));
    const plain = text.replace(QUOTED, (all, inner?: string) => inner?.replace(/\\(.)/gu, '$1') ?? all);
    return around.join(encodeWordsOnce(plain));
  });
}

const asciiDomain = (text: string): string =>
  text.replace(/@([^\s@<>]+)(?=[\s>]*$)/u, (whole, domain: string) => {
    const ascii = domainToASCII(domain);
    return ascii === '' ? whole : `@${ascii}`;
  });

const UNBROKEN_MAX = 900;
const isUnbroken = (value: string): boolean =>
  (value.match(/\S+/gu) ?? []).some((word) => word.length >= UNBROKEN_MAX);

/** With white space where the syntax allows it, and at last somewhere, as every relay would do it. */
function breakable(value: string): string {
  if (!isUnbroken(value)) return value;
  const spaced = value.replace(/\\.|"(?:[^"\\]|\\.)*"|,(?=\S)|>(?=<)|;(?=\S)/gu, (found) =>
    found.length === 1 ? `${found} ` : found,
  );
  return spaced.replace(/\S+/gu, (word) => word.match(/.{1,900}/gu)!.join(' '));
}
