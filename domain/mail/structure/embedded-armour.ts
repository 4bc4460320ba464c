/** Finds the encrypted OpenPGP messages in a plain text or HTML part, and cuts them out of it. */

import { readHtmlLines, type TextRange, toSourceRanges } from '#domain/formats/html/html-lines.ts';
import { decodeBodyText } from '#domain/formats/mime/body-text.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { hasArmourMark } from './armour-mark.ts';
import { normaliseArmour } from './normalise-armour.ts';
import { isUnencryptedArmour } from './openpgp-structure.ts';
import { isHtml } from './text-parts.ts';

/** In plain text, an indented block is a quotation. In HTML, indentation does not show, and lines may be joined. */
const TEXT_MARKS = /^-----(?:BEGIN|END)[ \u00a0]PGP[ \u00a0]MESSAGE-----/gm;
const HTML_MARKS = /(?:^[ \t\u00a0]{0,200}-----BEGIN|-----END)\s{1,200}PGP\s{1,200}MESSAGE-----/gm;
/** HTML is searched in memory. */
const HTML_BYTES_MAX = 16 * 1024 * 1024;

/** The range is in the source. */
interface ArmourBlock extends TextRange {
  /** Well-formed, and the same for a text and its HTML alternative. */
  readonly armour: string;
}

export interface ArmouredText {
  readonly source: string;
  /** At least one. */
  readonly blocks: readonly ArmourBlock[];
  /** A reader would see something besides the blocks. */
  readonly hasOtherContent: boolean;
}

interface SearchResult extends ArmouredText {
  /** The blocks in a `blockquote`, which belong to earlier messages. */
  readonly quotedBlocks: readonly ArmourBlock[];
}

/** Cached, because several stages and every recipient need it. */
const cache = new WeakMap<MimeEntity, SearchResult | null>();

/** Returns null if the part has no complete, encrypted block. Those quoted with `>` or in a `blockquote` do not count. */
export function findEmbeddedArmour(octets: Octets, part: MimeEntity): ArmouredText | null {
  const found = searchCached(octets, part);
  return found && found.blocks.length > 0 ? found : null;
}

export const findArmourInBlockquotes = (octets: Octets, part: MimeEntity): readonly ArmourBlock[] =>
  searchCached(octets, part)?.quotedBlocks ?? [];

function searchCached(octets: Octets, part: MimeEntity): SearchResult | null {
  if (!cache.has(part)) cache.set(part, search(octets, part));
  return cache.get(part) ?? null;
}

function search(octets: Octets, part: MimeEntity): SearchResult | null {
  const charset = part.contentType.parameters.get('charset') ?? '';
  if (!/^utf-?16/i.test(charset) && !hasArmourMark(octets, part)) return null;
  if (isHtml(part) && part.end - part.bodyStart > HTML_BYTES_MAX) return null;
  const bytes = concatChunks(decodedBody(octets, part));
  // Text that is labelled UTF-8 but is not must not lose characters.
  const source = decodeBodyText(bytes, /^utf-?8$/i.test(charset) ? '' : charset, isHtml(part));
  const found = isHtml(part) ? searchHtml(source) : searchText(source);
  return found.blocks.length + found.quotedBlocks.length > 0 ? found : null;
}

function searchText(source: string): SearchResult {
  const blocks = findBlocks(source, TEXT_MARKS);
  return { source, blocks, quotedBlocks: [], hasOtherContent: hasTextOutside(source, blocks) };
}

function searchHtml(source: string): SearchResult {
  const { text, hasImages } = readHtmlLines(source);
  const inText = findBlocks(text, HTML_MARKS);
  const all = toSourceRanges(source, inText);
  const hasOtherContent = hasImages || hasTextOutside(text, inText);
  // Editors also indent with `blockquote`, so a single block with nothing else visible is the message itself.
  if (all.length === 1 && !hasOtherContent) return { source, blocks: all, quotedBlocks: [], hasOtherContent };
  const blocks = all.filter(({ isQuoted }) => !isQuoted);
  const quotedBlocks = all.filter(({ isQuoted }) => isQuoted);
  return { source, blocks, quotedBlocks, hasOtherContent: hasOtherContent || quotedBlocks.length > 0 };
}

function findBlocks(text: string, marks: RegExp): ArmourBlock[] {
  const blocks: ArmourBlock[] = [];
  let start: number | null = null;
  for (const { 0: mark, index } of text.matchAll(marks)) {
    const isBegin = mark.includes('BEGIN');
    if (!isBegin && start !== null) {
      const end = index + mark.length;
      const armour = normaliseArmour(text.slice(start, end));
      if (armour !== null && !isUnencryptedArmour(armour)) blocks.push({ armour, start, end });
    }
    start = isBegin ? index + mark.indexOf('-') : null;
  }
  return blocks;
}

const hasTextOutside = (text: string, blocks: readonly TextRange[]): boolean =>
  /\S/.test(replaceRanges(text, blocks, ''));

/** The source with `placeholder`, which must contain no markup, for each block that has one of these armours. */
export const cutArmour = (
  { source, blocks }: ArmouredText,
  armours: ReadonlySet<string>,
  placeholder: string,
): string =>
  replaceRanges(
    source,
    blocks.filter(({ armour }) => armours.has(armour)),
    placeholder,
  );

function replaceRanges(text: string, ranges: readonly TextRange[], replacement: string): string {
  const pieces = ranges.map((range, i) => text.slice(ranges[i - 1]?.end, range.start) + replacement);
  return pieces.join('') + text.slice(ranges.at(-1)?.end);
}
