/** Decodes text in a named charset, including the labels and encodings that mail programs use but the platform lacks. */
import { Buffer, isUtf8 } from 'node:buffer';
import { detectTextEncoding } from '#domain/kernel/text/decode-text.ts';
import { asBuffer, latin1Text } from './text.ts';

/** RFC 2152. Bytes outside ASCII are not allowed, but occur in mislabelled text. */
function decodeUtf7(bytes: Uint8Array): string {
  const text = asBuffer(bytes).toString(isUtf8(bytes) ? 'utf8' : 'latin1');
  return text.replace(/\+([A-Za-z0-9+/]*)-?/g, (_, base64: string) => {
    if (base64 === '') return '+';
    const utf16 = Buffer.from(base64, 'base64');
    const wholeUnits = utf16.subarray(0, utf16.length & ~1);
    return wholeUnits.swap16().toString('utf16le');
  });
}

let addedSyllables: ReadonlyMap<number, string> | undefined;

/** Code page 949 assigns the Hangul syllables that EUC-KR lacks to its unused codes, in Unicode order (11,172 from U+AC00). */
function listAddedSyllables(): Map<number, string> {
  const standard: number[] = [];
  const free: number[] = [];
  for (let lead = 0x81; lead <= 0xc8; lead += 1)
    for (let trail = 0x41; trail <= 0xfe; trail += 1)
      if (lead > 0xa0 && trail > 0xa0) standard.push(lead, trail);
      else if (/[A-Za-z\x81-\xfe]/.test(String.fromCharCode(trail))) free.push(lead * 256 + trail);
  const known = new Set(new TextDecoder('euc-kr').decode(Uint8Array.from(standard)));
  const syllables = Array.from({ length: 11_172 }, (_, index) => String.fromCharCode(0xac00 + index));
  return new Map(
    syllables.filter((syllable) => !known.has(syllable)).map((syllable, index) => [free[index]!, syllable]),
  );
}

/** Korean labels stand for code page 949, of which the platform decodes only EUC-KR. */
function decodeKorean(bytes: Uint8Array): string {
  const decoder = new TextDecoder('euc-kr');
  let text = '';
  let start = 0;
  for (let offset = 0; offset + 1 < bytes.length; offset += bytes[offset]! > 0x80 ? 2 : 1) {
    if (bytes[offset]! <= 0x80) continue;
    addedSyllables ??= listAddedSyllables();
    const syllable = addedSyllables.get(bytes[offset]! * 256 + bytes[offset + 1]!);
    if (syllable === undefined) continue;
    text += decoder.decode(bytes.subarray(start, offset)) + syllable;
    start = offset + 2;
  }
  return text + decoder.decode(bytes.subarray(start));
}

/** Windows code pages that the Encoding Standard has under another name. */
const CODE_PAGES = new Map([
  ['874', 'windows-874'],
  ['932', 'shift_jis'],
  ['936', 'gbk'],
  ['949', 'euc-kr'],
  ['950', 'big5'],
]);

/** Apple Mail, Java and Python write labels such as `cp932`, `MS949`, `ISO8859_1` and `latin-1`. */
const standardLabel = (charset: string): string =>
  CODE_PAGES.get(charset.replace(/^(?:cp|ms|windows)-?/i, '')) ??
  charset.replace(/^(?:iso[-_]?)?8859_/i, 'iso-8859-').replace(/^(latin|utf)[-_](?=\d$)/i, '$1');

/** Returns null if the charset is unknown. */
export function decodeCharset(charset: string, bytes: Uint8Array): string | null {
  if (/utf[-_]?7\s*$/i.test(charset)) return decodeUtf7(bytes);
  // These labels leave the byte order open (RFC 2781 §4.3), but the platform takes them for little-endian.
  const isBigEndian =
    /^(?:utf-16|unicode|.*ucs-2)$/i.test(charset) && detectTextEncoding(bytes) === 'utf-16be';
  try {
    const decoder = new TextDecoder(isBigEndian ? 'utf-16be' : standardLabel(charset));
    if (decoder.encoding === 'euc-kr') return decodeKorean(bytes);
    return decoder.decode(decoder.encoding === 'iso-2022-jp' ? withoutRedundantEscapes(bytes) : bytes);
  } catch {
    return null; // RangeError: the platform does not know the label.
  }
}

/** False if the charset is unknown, unless the bytes are evidently plain ASCII or UTF-8 under an odd label. */
export function isDecodable(charset: string, bytes: Uint8Array): boolean {
  if (charset === '' || decodeCharset(charset, new Uint8Array(0)) !== null) return true;
  // Wide charsets have zeros. Others switch alphabets with control characters, or give ASCII other meanings.
  const redefinesAscii = /^hz|646-|^din_|utf-?7/i.test(charset);
  return !redefinesAscii && isUtf8(bytes) && ![0x00, 0x0e, 0x1b].some((byte) => bytes.includes(byte));
}

/**
 * Removes ISO-2022-JP escape sequences that are immediately followed by another, which the decoder would turn into
 * U+FFFD. They occur wherever two encoded words are joined, because each word switches back to ASCII at its end (RFC
 * 2047 §3).
 */
function withoutRedundantEscapes(bytes: Uint8Array): Buffer {
  return Buffer.from(latin1Text(bytes).replace(/\x1b[($][@BIJ](?=\x1b[($][@BIJ])/g, ''), 'latin1');
}
