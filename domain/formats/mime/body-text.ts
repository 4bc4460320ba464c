/** Decodes a text part to a string, whether or not it declares a usable charset. */
import { decodeCharset } from './charset.ts';

/** RFC 2046 §4.1.2. Text that has no known charset and is not UTF-8 is read in the charset that most mislabelled mail uses. */
const FALLBACK_CHARSET = 'windows-1252';
/** HTML Standard §13.2.3.2: the declaration must be within the first 1,024 octets. */
const DECLARATION_OCTETS = 1_024;
const META_CHARSET = /<meta[^>]{0,200}charset\s*=\s*["']?\s*([\w.:-]{1,40})/i;

/** `charset` is the part's declared charset, or empty. An HTML document may declare its own. */
export function decodeBodyText(octets: Uint8Array, charset: string, isHtml: boolean): string {
  const label =
    charset !== '' && charset.toLowerCase() !== 'us-ascii' ? charset : findDeclaredCharset(octets, isHtml);
  const text = label === '' ? null : decodeCharset(label, octets);
  return (text ?? decodeUtf8(octets) ?? decodeCharset(FALLBACK_CHARSET, octets)!).replace(/^\ufeff/, '');
}

function findDeclaredCharset(octets: Uint8Array, isHtml: boolean): string {
  if (!isHtml) return '';
  const start = decodeCharset(FALLBACK_CHARSET, octets.subarray(0, DECLARATION_OCTETS))!;
  const name = META_CHARSET.exec(start)?.[1] ?? '';
  // A declaration that was readable as ASCII cannot be right about UTF-16.
  return /^utf-?16/i.test(name) ? '' : name;
}

function decodeUtf8(octets: Uint8Array): string | null {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(octets);
  } catch {
    return null;
  }
}
