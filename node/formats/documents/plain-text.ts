/** Decodes text that has no plausible charset label, and detects text that was decoded incorrectly. */
import { isAscii, isUtf8 } from 'node:buffer';
import { decodeCharset } from '#domain/formats/mime/charset.ts';
import { asBuffer } from '#domain/formats/mime/text.ts';
import { detectTextEncoding as guessEncoding, type TextEncoding } from '#domain/kernel/text/decode-text.ts';
import { decodeXdt } from './xdt-text.ts';

const HEAD_BYTES = 4_096;
const WINDOWS_1252 = new TextDecoder('windows-1252');
/** Control characters, except those used in text: white space, DOS end-of-file, escape, HL7 and EDIFACT separators. */
const CONTROL_CHARACTERS = /[\0-\x08\x0e-\x19]/g;
const CHARSET_DECLARATION =
  /<\?xml[^>]{0,100}encoding\s*=\s*["']([\w.:-]{1,40})|<meta[^>]{0,200}charset\s*=\s*["']?([\w.:-]{1,40})/i;

/** True if more than 2% are control characters. Random bytes have 8%. */
export const isBinary = (text: string): boolean =>
  (text.match(CONTROL_CHARACTERS)?.length ?? 0) * 50 > text.length;

/** Null if the bytes are not text. `utf-8` also stands for the code pages that extend ASCII. */
export function detectTextEncoding(bytes: Uint8Array): TextEncoding | null {
  const head = asBuffer(bytes).subarray(0, HEAD_BYTES);
  const encoding = guessEncoding(head);
  if (encoding !== 'utf-8') {
    const text = new TextDecoder(encoding).decode(head);
    // Any bytes decode as UTF-16. Without a byte-order mark, only mostly Latin text is accepted.
    const hasMark = /^(?:fffe|feff)$/.test(head.toString('hex', 0, 2));
    const isLikely = hasMark || text.replace(/[^\t-~]+/g, '').length * 2 > text.length;
    if (isLikely && !isBinary(text)) return encoding;
  }
  return isBinary(head.toString('latin1')) ? null : 'utf-8';
}

/** The charset that a file names itself. Empty if there is none, or if its bytes already show which one it is. */
export function readDeclaredCharset(bytes: Buffer, { isMarkup }: { readonly isMarkup: boolean }): string {
  const head = bytes.toString('latin1', 0, HEAD_BYTES);
  if (/^\+\/v[89+/]/.test(head)) return 'utf-7'; // Its byte-order mark.
  const [, xml, html] = (isMarkup && CHARSET_DECLARATION.exec(head)) || [];
  return (xml ?? html ?? '').replace(/^utf(?!-?7).*/i, '');
}

/** `isMarkup`: XML and HTML may declare their charset. Otherwise a line that is not UTF-8 is read as Windows-1252. */
export function decodePlainText(bytes: Uint8Array, { isMarkup = false } = {}): string {
  const buffer = asBuffer(bytes);
  const encoding = detectTextEncoding(buffer) ?? 'utf-8';
  if (encoding !== 'utf-8') return new TextDecoder(encoding).decode(buffer);
  const xdt = decodeXdt(buffer);
  if (xdt !== null) return xdt;
  const declared = readDeclaredCharset(buffer, { isMarkup });
  const isSevenBit = /utf-?7|2022/i.test(declared);
  if (!isSevenBit && isUtf8(buffer)) return new TextDecoder().decode(buffer);
  const decoded = declared === '' ? null : decodeCharset(declared, buffer);
  if (decoded !== null) return decoded;
  let text = '';
  for (let offset = 0; offset < buffer.length;) {
    const line = buffer.subarray(offset, buffer.indexOf(0x0a, offset) + 1 || buffer.length);
    text += isUtf8(line) ? line.toString() : decodeWestern(line);
    offset += line.length;
  }
  return text;
}

/** A stray byte does not spoil the UTF-8 around it. Short sequences other than Latin letters and punctuation occur by chance. */
function decodeWestern(line: Buffer): string {
  const text = WINDOWS_1252.decode(line);
  return text.replace(
    /(?<![^\0-\x7f])[\xc2-\xf4][^\0-\x7f\xc0-\xff][^\0-\x7f]*/g,
    (run: string, offset: number) => {
      const bytes = line.subarray(offset, offset + run.length);
      // Programs that shorten a text by bytes may cut its last character.
      const completeBytes = bytes.subarray(
        0,
        bytes.findLastIndex((byte) => byte >= 0xc0),
      );
      const isCutOff = completeBytes.length >= 4 && isUtf8(completeBytes);
      return isCutOff || (/^(?:[\xc2-\xc5\xe2]|.{4})/.test(run) && isUtf8(bytes)) ? bytes.toString() : run;
    },
  );
}

/** Programs declare their own default whatever the text is in. If the label is implausible, `decodePlainText` decides. */
export function isPlausibleCharset(charset: string, bytes: Uint8Array): boolean {
  if (/^(?:|(?:us-)?ascii|ansi_x3\.4-1968|utf-?8|iso-8859-1|windows-1252)$/.test(charset)) return false;
  const encoding = detectTextEncoding(bytes);
  if (/utf-?(?:16|32)|ucs|^unicode(?:f...)?$/.test(charset))
    return encoding !== 'utf-8' || bytes.includes(0) || !(bytes.includes(0x20) || isUtf8(bytes));
  if (encoding?.startsWith('utf-16')) return false;
  if (isAscii(bytes) || !isUtf8(bytes) || /utf[-_]?7/.test(charset)) return true;
  // A few Chinese, Japanese or Korean characters may also be valid as two-byte sequences of UTF-8.
  return /gb|big5|euc|ks_?c|jis|9\d\d$/.test(charset) && !bytes.some((byte) => byte === 0xc3 || byte >= 0xe0);
}

/** Windows-1252 outside ASCII, without the punctuation that adjoins words. */
const HIGH_CHARACTER = '[\x81-\x9f\xa1-\xaa\xac-\xba\xbc-\xff€‚ƒ†‡ˆ‰ŠŒŽ˜™šœžŸ]';
const FOREIGN_WORDS: readonly (readonly [RegExp, (word: string) => boolean])[] = [
  // Requires two different letters, unlike a decorative line, and no ASCII ones, unlike a Czech or Turkish word.
  [
    new RegExp(`(?<![A-Za-z]|${HIGH_CHARACTER})${HIGH_CHARACTER}{4,64}(?![A-Za-z]|${HIGH_CHARACTER})`, 'g'),
    (word) => /^[^\xc0-\xff]*([\xc0-\xff]).*(?!\1)[\xc0-\xff]/.test(word),
  ],
  // In Shift JIS and Big5, every second byte may be ASCII.
  [
    new RegExp(`${HIGH_CHARACTER}(?:[^\\0-?]?${HIGH_CHARACTER}){5,63}`, 'g'),
    (word) => new Set(word.replace(/[@-~]/g, '')).size > 5,
  ],
];
const STRAY_CHARACTERS_MAX = 3;

/** Whether `text` has more than sporadic replacement characters, or words of another script that were read as Western. */
export function isMisdecoded(bytes: Uint8Array, text: string): boolean {
  if (isUtf8(bytes)) return false;
  let nonAscii = 0;
  let invalidCount = 0;
  for (let offset = 0; offset < text.length; offset += 1) {
    const code = text.charCodeAt(offset);
    if (code > 0x7f) nonAscii += 1;
    if (code === 0xfffd) invalidCount += 1;
  }
  const invalidMax = Math.max(STRAY_CHARACTERS_MAX, nonAscii / 20);
  for (const [pattern, isForeign] of FOREIGN_WORDS)
    for (const [word] of text.matchAll(pattern)) {
      if (isForeign(word)) invalidCount += word.length;
      if (invalidCount > invalidMax) return true;
    }
  return invalidCount > invalidMax;
}
