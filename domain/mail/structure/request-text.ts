/** Reads the text in which a user or a mail client asks to recall a message. Pure. */
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { stripMarkup } from '#domain/partners/webmail/recall-request.ts';
import { decodeTextPart, findInlineTexts, isHtml } from './text-parts.ts';

export function readRequestText(octets: Octets, root: MimeEntity): string {
  const [first] = findInlineTexts(root);
  const text = (first && decodeTextPart(octets, first)) ?? '';
  return first && isHtml(first) ? stripMarkup(text) : text;
}
