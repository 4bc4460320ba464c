/** Maps Windows code pages to MIME charset names. */
import { isAscii } from 'node:buffer';
import { decodeCharset, isDecodable } from '#domain/formats/mime/charset.ts';

const CHARSETS: Readonly<Record<number, string>> = {
  874: 'windows-874',
  932: 'shift_jis',
  936: 'gbk',
  949: 'euc-kr',
  950: 'big5',
  10000: 'macintosh',
  20127: 'us-ascii',
  20866: 'koi8-r',
  20932: 'euc-jp',
  21866: 'koi8-u',
  50220: 'iso-2022-jp',
  50221: 'iso-2022-jp',
  50222: 'iso-2022-jp',
  51932: 'euc-jp',
  51949: 'euc-kr',
  54936: 'gb18030',
  65001: 'utf-8',
};

/** The Western European code page, which is also the default. */
export const WESTERN_CODE_PAGE = 1252;

/** Null for code pages that mail clients may not support, such as those of DOS. */
export function codePageToCharset(codePage: number): string | null {
  if (codePage >= 1250 && codePage <= 1258) return `windows-${codePage}`;
  if (codePage >= 28591 && codePage <= 28605) return `iso-8859-${codePage - 28590}`;
  return CHARSETS[codePage] ?? null;
}

/** UTF-16, UTF-32, the national variants of ASCII, HZ and UTF-7. */
const REDEFINES_ASCII = [1200, 1201, 12000, 12001, 20106, 20107, 20108, 52936, 65000];

/** Whether `decodeCodePage` has to guess what this text means. */
export function isCharsetGuessed(codePage: number, octets: Uint8Array): boolean {
  if (codePage === WESTERN_CODE_PAGE) return false;
  const text = octets.subarray(0, octets.findLastIndex((octet) => octet !== 0) + 1);
  const charset = codePageToCharset(codePage);
  if (charset !== null) return !isDecodable(charset, text);
  if (text.length === 0) return false;
  return REDEFINES_ASCII.includes(codePage) || !isAscii(text) || !isDecodable(`cp${codePage}`, text);
}

/** An unknown code page is read as Western European, because unaccented letters are the same in most of them. */
export function decodeCodePage(codePage: number, octets: Uint8Array): string {
  const charset = codePageToCharset(codePage) ?? codePageToCharset(WESTERN_CODE_PAGE)!;
  return decodeCharset(charset, octets) ?? Buffer.from(octets).toString('latin1');
}
