/**
 * Removes imitations of the gateway's body notice from external mail, even if they are disguised with look-alike
 * letters or interspersed with tags, blanks or invisible characters. Imitations drawn with images or style sheets
 * cannot be detected.
 *
 * Only the phrases that inspire trust are replaced with a placeholder, because a reply may legitimately quote the
 * notice in the original message. If they occur in signed text, the signature is removed too, or the reader's client
 * would vouch for them.
 */

import { buildIndexedSkeleton, toSkeleton } from '#domain/formats/address/look-alike.ts';
import { decodeBodyText } from '#domain/formats/mime/body-text.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { LANGUAGES } from '#domain/kernel/language.ts';
import {
  findInlineTexts,
  isHtml,
  type Replacement,
  replaceText,
  replaceWithContent,
  streamWithReplacements,
} from '../structure/text-parts.ts';
import { statusTexts } from './status-texts.ts';
import { readVisibleHtml, readVisibleText } from './visible-text.ts';

/** Shorter phrases could occur in any text. */
const LETTERS_MIN = 12;
/** Removing one phrase can form another, which never happens by accident. */
const ROUNDS_MAX = 10;
const PLACEHOLDER = '[…]';

/** The phrases of the notices in all languages. `customTexts` are the custom texts of mail domains. */
export function noticePhrases(customTexts: readonly string[]): string[] {
  const builtIn = LANGUAGES.map(statusTexts)
    .flatMap((t) => [t('bodyFrame'), t('report.valid'), t('report.byGateway')])
    .flatMap((text) => text.split(/\{\{\w+\}\}/));
  const literal = [...builtIn, ...customTexts.flatMap(linesAroundStatus)];
  return [...new Set(literal.map(toSkeleton))].filter((skeleton) => skeleton.length >= LETTERS_MIN);
}

/** The nearest line on each side of the status. Text further away, such as a greeting, could occur in any message. */
function linesAroundStatus(text: string): string[] {
  const [before = '', after = ''] = text.split('{status}');
  const lines = (part: string): string[] => part.split('\n').filter((line) => line.trim() !== '');
  return [lines(before).at(-1) ?? '', lines(after)[0] ?? ''];
}

/**
 * Returns the cleaned message in chunks, or null if it has no imitation. Call it repeatedly: one pass removes an
 * enclosing signature, and the next removes the text.
 */
export function removeForgedNotice(
  octets: Octets,
  root: MimeEntity,
  phrases: readonly string[],
): Iterable<Uint8Array> | null {
  const texts = findInlineTexts(root).flatMap((part): Replacement[] => {
    // Mail clients also show a text that is very long, or whose charset they have to guess.
    const charset = part.contentType.parameters.get('charset') ?? '';
    const text = decodeBodyText(concatChunks(decodedBody(octets, part)), charset, isHtml(part));
    const clean = removePhrases(text, isHtml(part), phrases);
    return clean === text ? [] : [replaceText(part, clean)];
  });
  if (texts.length === 0) return null;
  const forged = texts.map(([part]) => part);
  const signed = [...walkEntities(root)].find(
    (entity) =>
      entity.contentType.value === 'multipart/signed' &&
      forged.some(({ start }) => start >= entity.start && start < entity.end),
  );
  const [content] = signed?.children ?? [];
  return streamWithReplacements(
    octets,
    root,
    signed && content ? [replaceWithContent(octets, signed, content)] : texts,
  );
}

export function removePhrases(text: string, isMarkup: boolean, phrases: readonly string[]): string {
  let clean = text;
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    const ranges = findPhrases(clean, isMarkup, phrases);
    if (ranges.length === 0) return clean;
    const segments: string[] = [];
    let position = 0;
    for (const [start, end] of ranges) {
      const tags = isMarkup ? findTags(clean.slice(start, end)) : [];
      segments.push(clean.slice(position, start), PLACEHOLDER, ...tags);
      position = end;
    }
    clean = segments.join('') + clean.slice(position);
  }
  return PLACEHOLDER;
}

/** Stops at the last `>`, because each `<` after it would make the expression scan to the end of the text. */
const findTags = (html: string): string[] => html.slice(0, html.lastIndexOf('>') + 1).match(/<[^>]*>/g) ?? [];

/** Returns non-overlapping ranges of the text, in order. */
function findPhrases(text: string, isMarkup: boolean, phrases: readonly string[]): [number, number][] {
  const { characters, starts, ends } = isMarkup ? readVisibleHtml(text) : readVisibleText(text);
  const { letters, offsets } = buildIndexedSkeleton(characters);
  const skeleton = letters.join('');
  const ranges: [number, number][] = [];
  for (const phrase of phrases) {
    for (
      let position = skeleton.indexOf(phrase);
      position !== -1;
      position = skeleton.indexOf(phrase, position + phrase.length)
    ) {
      const first = offsets[position] as number;
      const last = offsets[position + phrase.length - 1] as number;
      ranges.push([starts[first] as number, ends[last] as number]);
    }
  }
  ranges.sort(([a], [b]) => a - b);
  let previousEnd = 0;
  return ranges.filter(([start, end]) => {
    if (start < previousEnd) return false;
    previousEnd = end;
    return true;
  });
}
