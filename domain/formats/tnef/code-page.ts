/** Maps Windows code pages to MIME charset names. */
import { decodeCharset } from '#domain/formats/mime/encoded-word.ts';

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
export const WESTERN = 1252;

/** Null for code pages that mail clients may not support, such as those of DOS. */
export function charsetOfCodePage(codePage: number): string | null {
  if (codePage >= 1250 && codePage <= 1258) return `windows-${codePage}`;
  if (codePage >= 28591 && codePage <= 28605) return `iso-8859-${codePage - 28590}`;
  return CHARSETS[codePage] ?? null;
}

/** An unknown code page is read as Western European, because unaccented letters are the same in all of them. */
export function decodeCodePage(codePage: number, octets: Uint8Array): string {
  const charset = charsetOfCodePage(codePage) ?? charsetOfCodePage(WESTERN)!;
  return decodeCharset(charset, octets) ?? Buffer.from(octets).toString('latin1');
}
