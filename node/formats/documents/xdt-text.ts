/** The character sets and attachments of xDT, the German family of LDT, GDT and BDT. A line is its length, a field number and a value. */
import { isAscii, isUtf8 } from 'node:buffer';

const RECORD_START = /^[> ]{0,6}01[1-4]8000\w{4}\r?$/m;
/** Field 9106, or 9206 in GDT. */
const CHARSET_FIELD = /^0109[12]06([1-4])/m;
const CHARSET = { din66003: '1', cp437: '2', iso885915: '4' };
/** Field 8000, which opens every record. */
const RECORD_TYPE_FIELD = '8000';
const HEAD_BYTES = 4_096;

const DIN_66003 = new Map([...'[\\]{|}~'].map((character, index) => [character, 'ÄÖÜäöüß'[index]!]));
/** Code page 437 from 0x80. Of the higher codes, which mostly draw boxes, only ß and µ are mapped. */
const CP437_LETTERS = 'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑ';
const CP437 = new Map([
  ...[...CP437_LETTERS].map((letter, index): [string, string] => [String.fromCharCode(0x80 + index), letter]),
  ['\xe1', 'ß'],
  ['\xe6', 'µ'],
]);

/** Null unless the bytes are xDT in a character set that cannot be read as UTF-8 or Windows-1252. */
export function decodeXdt(bytes: Buffer): string | null {
  if (bytes.toString('latin1', 3, 7) !== RECORD_TYPE_FIELD) return null;
  const head = bytes.toString('latin1', 0, HEAD_BYTES);
  if (!RECORD_START.test(head)) return null;
  const charset = CHARSET_FIELD.exec(head)?.[1];
  const text = bytes.toString('latin1');
  if (charset === CHARSET.din66003 && isAscii(bytes))
    return text.replace(/[[-\]{-~]/g, (character) => DIN_66003.get(character)!);
  if (isUtf8(bytes)) return null;
  if (looksLikeCp437(text, charset))
    return text.replace(/[\x80-\xff]/g, (character) => CP437.get(character) ?? ' ');
  return charset === CHARSET.iso885915 || head.includes('0001LDT3')
    ? new TextDecoder('iso-8859-15').decode(bytes)
    : null;
}

/** The field is often missing or wrong, so the umlauts decide, and the field only breaks a tie. */
function looksLikeCp437(text: string, charset: string | undefined): boolean {
  const count = (umlauts: RegExp): number => text.length - text.replace(umlauts, '').length;
  const cp437Umlauts = count(/[\x81\x84\x8e\x94\x99\x9a\xe1]/g);
  const latin1Umlauts = count(/[äöüÄÖÜß]/g);
  return cp437Umlauts === latin1Umlauts ? charset === CHARSET.cp437 : cp437Umlauts > latin1Umlauts;
}

/** Leaves the bare base64 of the attachments, whose every line is a field 6329. */
export const unwrapXdtAttachments = (text: string): string =>
  text.includes('6329') && RECORD_START.test(text) ? text.replace(/^([> ]{0,6})\d{3}6329/gm, '$1') : text;
