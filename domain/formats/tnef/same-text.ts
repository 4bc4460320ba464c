/**
 * Checks whether the text next to a `winmail.dat` duplicates the text inside it. Exchange sends the text twice, but
 * other servers may have added text of their own.
 */

import { textOfHtml } from '#domain/formats/html/html-tokens.ts';
import { dispositionOf } from '#domain/formats/mime/attachment.ts';
import { decodeCharset } from '#domain/formats/mime/encoded-word.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { gather } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { OutlookMessage } from './outlook-message.ts';

/** Longer texts are assumed to differ. */
const TEXT_OCTETS_MAX = 4 * 1024 * 1024;

/** The body text, if it precedes the file. */
export function textBefore(parent: MimeEntity, file: MimeEntity): MimeEntity | null {
  const [first] = parent.children;
  if (first === undefined || first === file || dispositionOf(first) === 'attachment') return null;
  return /^(?:text\/(?:plain|html)|multipart\/(?:alternative|related))$/.test(first.contentType.value)
    ? first
    : null;
}

/** Exchange adds link targets and image names to its plain text. */
const lettersAndDigits = (text: string): string =>
  text.replace(/<(?:https?:|mailto:|file:)[^>]*>|\[cid:[^\]]*\]/gi, '').replace(/[^\p{L}\p{N}]+/gu, '');

export function hasSameText(octets: Octets, text: MimeEntity, message: OutlookMessage): boolean {
  const texts = textsOf(octets, text).map(lettersAndDigits);
  const tnefTexts = [
    lettersAndDigits(message.text),
    ...(message.html === null ? [] : [lettersAndDigits(withoutTags(message.html.text))]),
  ];
  return (
    tnefTexts.every((item) => item === '') || tnefTexts.some((item) => item !== '' && texts.includes(item))
  );
}

export const isBlankText = (octets: Octets, text: MimeEntity): boolean =>
  text.contentType.value === 'text/plain' &&
  textsOf(octets, text).every((item) => lettersAndDigits(item) === '');

function textsOf(octets: Octets, entity: MimeEntity): string[] {
  if (entity.children.length > 0) return entity.children.flatMap((child) => textsOf(octets, child));
  const type = entity.contentType.value;
  if (!type.startsWith('text/') || entity.end - entity.bodyStart > TEXT_OCTETS_MAX) return [];
  const charset = entity.contentType.parameters.get('charset') ?? 'utf-8';
  const text = decodeCharset(charset, gather(decodedBody(octets, entity))) ?? '';
  return [type === 'text/html' ? withoutTags(text) : text];
}

const withoutTags = (html: string): string => textOfHtml(html.slice(0, TEXT_OCTETS_MAX));
