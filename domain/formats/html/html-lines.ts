/** Extracts the visible text of HTML with its line breaks, and maps ranges of that text back to the source. */

import { decodeReferences, REFERENCE, tokenizeHtml } from './html-tokens.ts';

/** Stands for a line break that an element causes. Whether a line break in the source shows depends on styles. */
export const ELEMENT_BREAK = '\u2028';

const BREAKING_ELEMENTS = /^(?:br|p|div|pre|blockquote|li|tr|td|th|table|h[1-6]|hr|body)$/;
/** Webmail inserts these into long words. */
const INVISIBLE = /[\u00ad\u200b-\u200d\u2060\ufeff]/;
const REFERENCE_OR_INVISIBLE = new RegExp(`${REFERENCE.source}|${INVISIBLE.source}`, 'gi');
/** Each string costs more memory than a few characters do, so they are joined in batches. */
const BATCH_PIECES = 4096;

export interface TextRange {
  readonly start: number;
  readonly end: number;
}

/**
 * Visible text and its range in the source. The range is empty for an element, and longer than the text for a
 * character reference.
 */
interface Piece extends TextRange {
  readonly text: string;
  readonly isImage?: boolean;
  /** 1 where a quotation opens, and -1 where one closes. */
  readonly quoteChange?: number;
}

export function readHtmlLines(html: string): { readonly text: string; readonly hasImages: boolean } {
  const batch: string[] = [];
  let text = '';
  let hasImages = false;
  for (const piece of readPieces(html)) {
    hasImages ||= piece.isImage === true;
    if (batch.push(piece.text) === BATCH_PIECES) text += batch.splice(0).join('');
  }
  return { text: text + batch.join(''), hasImages };
}

interface SourceRange extends TextRange {
  /** The range ends inside a `blockquote`. */
  readonly isQuoted: boolean;
}

/** `ranges` are in the text of `readHtmlLines`, in order. Each starts and ends with a visible character. */
export function toSourceRanges<R extends TextRange>(html: string, ranges: readonly R[]): (R & SourceRange)[] {
  const found: (R & SourceRange)[] = [];
  let quoteDepth = 0;
  let textStart = 0;
  let start = 0;
  for (const piece of readPieces(html)) {
    quoteDepth = Math.max(0, quoteDepth + (piece.quoteChange ?? 0));
    const textEnd = textStart + piece.text.length;
    for (let range = ranges[found.length]; range && range.start < textEnd; range = ranges[found.length]) {
      if (range.start >= textStart) start = piece.start + range.start - textStart;
      if (range.end > textEnd) break;
      found.push({ ...range, start, end: piece.end - (textEnd - range.end), isQuoted: quoteDepth > 0 });
    }
    if (found.length === ranges.length) break;
    textStart = textEnd;
  }
  return found;
}

function* readPieces(html: string): Generator<Piece> {
  for (const token of tokenizeHtml(html)) {
    if (token.kind === 'text') yield* splitText(token.text, token.start);
    else if (token.kind !== 'stylesheet') {
      const text = BREAKING_ELEMENTS.test(token.name) ? ELEMENT_BREAK : '';
      const depthChange = token.kind === 'open' ? 1 : -1;
      const quoteChange = token.name === 'blockquote' ? depthChange : 0;
      yield { text, start: 0, end: 0, isImage: token.name === 'img', quoteChange };
    }
  }
}

function* splitText(source: string, offset: number): Generator<Piece> {
  let position = 0;
  for (const { 0: replaced, index } of source.matchAll(REFERENCE_OR_INVISIBLE)) {
    if (index > position)
      yield { text: source.slice(position, index), start: offset + position, end: offset + index };
    position = index + replaced.length;
    yield {
      text: decodeReferences(replaced).replace(INVISIBLE, ''),
      start: offset + index,
      end: offset + position,
    };
  }
  yield { text: source.slice(position), start: offset + position, end: offset + source.length };
}
