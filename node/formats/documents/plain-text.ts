/** Decodes a text file that comes without a charset. */
import { isUtf8 } from 'node:buffer';
import { decodeCharset } from '#domain/formats/mime/encoded-word.ts';
import { bufferOver } from '#domain/formats/mime/text.ts';
import { encodingOf, type TextEncoding } from '#domain/kernel/text/decode-text.ts';

const HEAD_BYTES = 4_096;
const WESTERN = new TextDecoder('windows-1252');
/** Without those that text uses: white space, the end-of-file mark of DOS, escape, and the separators of HL7 and EDIFACT. */
const CONTROLS = /[\0-\x08\x0e-\x19]/g;
const DECLARED =
  /<\?xml[^>]{0,100}encoding\s*=\s*["']([\w.:-]{1,40})|<meta[^>]{0,200}charset\s*=\s*["']?([\w.:-]{1,40})/i;

/** Random bytes have 8% of control characters. */
export const isBinary = (text: string): boolean => (text.match(CONTROLS)?.length ?? 0) * 50 > text.length;

/** Null if the bytes are not text. `utf-8` also stands for the code pages that extend ASCII. */
export function textEncodingOf(bytes: Uint8Array): TextEncoding | null {
  const head = bufferOver(bytes).subarray(0, HEAD_BYTES);
  const encoding = encodingOf(head);
  if (encoding !== 'utf-8') {
    const text = new TextDecoder(encoding).decode(head);
    // Any bytes decode as UTF-16. Without a byte-order mark, only mostly Latin text is believed.
    const isLikely = head[0]! >= 0xfe || text.replace(/[^\t-~]+/g, '').length * 2 > text.length;
    if (isLikely && !isBinary(text)) return encoding;
  }
  return isBinary(head.toString('latin1')) ? null : 'utf-8';
}

/** The charset that a file names itself. Empty if there is none, or if its bytes already show which one it is. */
export function declaredCharset(bytes: Buffer, isMarkup: boolean): string {
  const head = bytes.toString('latin1', 0, HEAD_BYTES);
  if (/^\+\/v[89+/]/.test(head)) return 'utf-7'; // Its byte-order mark.
  const [, xml, html] = (isMarkup && DECLARED.exec(head)) || [];
  return (xml ?? html ?? '').replace(/^utf(?!-?7).*/i, '');
}

/** `isMarkup`: XML and HTML may declare their charset. Otherwise a line that is not UTF-8 is read as Windows-1252. */
export function plainText(bytes: Uint8Array, isMarkup = false): string {
  const buffer = bufferOver(bytes);
  const encoding = textEncodingOf(buffer) ?? 'utf-8';
  if (encoding !== 'utf-8') return new TextDecoder(encoding).decode(buffer);
  const declared = declaredCharset(buffer, isMarkup);
  const isSevenBit = /utf-?7|2022/i.test(declared);
  if (!isSevenBit && isUtf8(buffer)) return new TextDecoder().decode(buffer);
  const decoded = declared === '' ? null : decodeCharset(declared, buffer);
  if (decoded !== null) return decoded;
  let text = '';
  for (let at = 0; at < buffer.length; ) {
    const line = buffer.subarray(at, buffer.indexOf(0x0a, at) + 1 || buffer.length);
    text += isUtf8(line) ? line.toString() : WESTERN.decode(line);
    at += line.length;
  }
  return text;
}
