/** Checks whether a message's HTML has exactly the same characters as its plain text, ignoring white space and formatting. */

import { extractHtmlText } from '#domain/formats/html/html-tokens.ts';
import { decodeCharset } from '#domain/formats/mime/encoded-word.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';

/** Enough for a long armoured message and its HTML form. */
const OCTETS_MAX = 4 * 1024 * 1024;

/** False when it cannot be determined. */
export function isHtmlSameAsText(octets: Octets, text: MimeEntity, html: MimeEntity): boolean {
  if (Math.max(text.end - text.bodyStart, html.end - html.bodyStart) > OCTETS_MAX) return false;
  const [plain, markup] = [text, html].map((part) => {
    const charset = part.contentType.parameters.get('charset') ?? 'utf-8';
    return decodeCharset(charset, concatChunks(decodedBody(octets, part)));
  });
  if (plain == null || markup == null) return false;
  return stripWhitespace(extractHtmlText(markup)) === stripWhitespace(plain);
}

const stripWhitespace = (text: string): string => text.replace(/[\s\u200b\ufeff]+/g, '');
