/**
 * Checks whether the text next to a `winmail.dat` duplicates the text inside it. Exchange sends the text twice, but
 * other servers may have added text of their own.
 */

import { extractHtmlText } from '#domain/formats/html/html-tokens.ts';
import { getDisposition } from '#domain/formats/mime/attachment.ts';
import { decodeCharset } from '#domain/formats/mime/charset.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { OutlookMessage } from './outlook-message.ts';

/** Longer texts are assumed to differ. */
const TEXT_OCTETS_MAX = 4 * 1024 * 1024;

/** The body text, if it precedes the file. */
export function findTextBefore(parent: MimeEntity, file: MimeEntity): MimeEntity | null {
  const [first] = parent.children;
  if (first === undefined || first === file || getDisposition(first) === 'attachment') return null;
  return /^(?:text\/(?:plain|html)|multipart\/(?:alternative|related))$/.test(first.contentType.value)
    ? first
    : null;
}

/** Exchange adds link targets and image names to its plain text. */
const lettersAndDigits = (text: string): string =>
  text.replace(/<(?:https?:|mailto:|file:)[^>]*>|\[cid:[^\]]*\]/gi, '').replace(/[^\p{L}\p{N}]+/gu, '');

export function hasSameText(octets: Octets, text: MimeEntity, message: OutlookMessage): boolean {
  const texts = extractTexts(octets, text).map(lettersAndDigits);
  const tnefTexts = [
    lettersAndDigits(message.text),
    ...(message.html === null ? [] : [lettersAndDigits(stripTags(message.html.text))]),
  ];
  return (
    tnefTexts.every((candidate) => candidate === '') ||
    tnefTexts.some((candidate) => candidate !== '' && texts.includes(candidate))
  );
}

export const isBlankText = (octets: Octets, text: MimeEntity): boolean =>
  text.contentType.value === 'text/plain' &&
  extractTexts(octets, text).every((candidate) => lettersAndDigits(candidate) === '');

function extractTexts(octets: Octets, entity: MimeEntity): string[] {
  if (entity.children.length > 0) return entity.children.flatMap((child) => extractTexts(octets, child));
  const type = entity.contentType.value;
  if (!type.startsWith('text/') || entity.end - entity.bodyStart > TEXT_OCTETS_MAX) return [];
  const charset = entity.contentType.parameters.get('charset') ?? 'utf-8';
  const text = decodeCharset(charset, concatChunks(decodedBody(octets, entity))) ?? '';
  return [type === 'text/html' ? stripTags(text) : text];
}

const stripTags = (html: string): string => extractHtmlText(html.slice(0, TEXT_OCTETS_MAX));
