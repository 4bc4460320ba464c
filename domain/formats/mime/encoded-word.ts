/**
 * Encodes and decodes RFC 2047 encoded words. Decoding is for display and for rules, never for addresses.
 *
 * Decoding is deliberately lenient: whatever some mail client would decode must be decoded here too. A word with an
 * unknown charset or malformed text is left as it is.
 */
import { Buffer } from 'node:buffer';
import { decodeCharset } from './charset.ts';
import { latin1Text } from './text.ts';

/**
 * RFC 2047 §2: charset, `*language` (RFC 2231 §5) ignored, encoding, text. Some programs leave a `?` in the text unencoded.
 * No match extends past the next `=?`, so the time is linear.
 */
const ENCODED_WORD = /=\?([^?*\s]{1,40})(?:\*[^?\s]*)?\?([bq])\?([^?]*(?:(?<!=)\?(?!=)[^?]*){0,20})\?=/gi;

/** RFC 2047 §2: an encoded word has at most 75 characters. 45 octets are 60 in base64, plus `=?UTF-8?B?` and `?=`. */
const OCTETS_PER_WORD_MAX = 45;

/** A fallback decoder for a charset (lower case) that the platform does not support. Null leaves the word as it is. */
type FallbackDecoder = (charset: string, bytes: Uint8Array) => string | null;

/** Decodes all encoded words in a text. White space between two of them is dropped (RFC 2047 §6.2). */
export function decodeEncodedWords(
  text: string,
  fallback: FallbackDecoder = () => null,
  decode = decodeCharset,
): string {
  if (!text.includes('=?')) return text;
  let out = '';
  let end = 0;
  let currentRun: Run | null = null;
  for (const match of text.matchAll(ENCODED_WORD)) {
    const between = text.slice(end, match.index);
    const charset = match[1]!.toLowerCase();
    const bytes = match[2]!.toLowerCase() === 'b' ? Buffer.from(match[3]!, 'base64') : decodeQ(match[3]!);
    const isAdjacent: boolean = currentRun !== null && /^[ \t]*$/.test(between);
    if (currentRun !== null && isAdjacent && currentRun.charset === charset) {
      currentRun.bytes.push(bytes);
      currentRun.raw += between + match[0];
    } else {
      out += decodeRun(currentRun, fallback, decode) + (isAdjacent ? '' : between);
      currentRun = { charset, bytes: [bytes], raw: match[0] };
    }
    end = match.index + match[0].length;
  }
  return out + decodeRun(currentRun, fallback, decode) + text.slice(end);
}

/** Adjacent words in the same charset. They are decoded together, because a multi-byte character may be split between two. */
interface Run {
  readonly charset: string;
  readonly bytes: Buffer[];
  raw: string;
}

function decodeRun(run: Run | null, fallback: FallbackDecoder, decode: typeof decodeCharset): string {
  if (run === null) return '';
  const bytes = Buffer.concat(run.bytes);
  return decode(run.charset, bytes) ?? fallback(run.charset, bytes) ?? run.raw;
}

/** For a charset that the platform lacks but a mail client may support. Most agree with Latin-1 on ASCII. */
export const decodeLeniently = (_charset: string, bytes: Uint8Array): string => latin1Text(bytes);

/** RFC 2047 §4.2 */
function decodeQ(text: string): Buffer {
  const out = Buffer.alloc(text.length * 3); // A raw non-ASCII character (against the RFC) takes up to three octets.
  let n = 0;
  for (let i = 0; i < text.length; i += 1) {
    const c = text[i]!;
    if (c === '_') out[n++] = 0x20;
    else if (c === '=' && /^[0-9a-f]{2}$/i.test(text.slice(i + 1, i + 3))) {
      out[n++] = Number.parseInt(text.slice(i + 1, i + 3), 16);
      i += 2;
    } else n += out.write(c, n, 'utf8');
  }
  return out.subarray(0, n);
}

/** Encodes any text as space-separated UTF-8 encoded words. The result is pure ASCII and decodes to the same text. */
export function encodeWords(text: string): string {
  const words: string[] = [];
  let current = '';
  let currentBytes = 0;
  // By code point, since a word must hold whole characters (RFC 2047 §5); lone surrogates become U+FFFD.
  for (const character of text.toWellFormed()) {
    const bytes = Buffer.byteLength(character, 'utf8');
    if (currentBytes + bytes > OCTETS_PER_WORD_MAX) {
      words.push(current);
      current = '';
      currentBytes = 0;
    }
    current += character;
    currentBytes += bytes;
  }
  if (current !== '') words.push(current);
  return words.map((word) => `=?UTF-8?B?${Buffer.from(word, 'utf8').toString('base64')}?=`).join(' ');
}

/** `encodeWords` for text that may hold encoded words already. A word in an unknown charset stays as it is. */
export function encodeWordsOnce(text: string): string {
  const decoded = decodeEncodedWords(text);
  const words: string[] = [];
  let end = 0;
  for (const match of decoded.matchAll(ENCODED_WORD)) {
    if (!/^[!-~]{1,900}$/.test(match[0]) || decodeCharset(match[1]!, new Uint8Array(0)) !== null) continue;
    const between = decoded.slice(end, match.index);
    words.push(end > 0 && between.trim() === '' ? '' : encodeWords(between), match[0]);
    end = match.index + match[0].length;
  }
  return [...words, encodeWords(decoded.slice(end))].filter((word) => word !== '').join(' ');
}
