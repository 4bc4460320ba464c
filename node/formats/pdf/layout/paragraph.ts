/**
 * Breaks a paragraph into lines. Words are shaped once and can then be filled into any width; each line is put into
 * visual order.
 *
 * bidi-js (UAX #9) runs only if there is a right-to-left character or base direction.
 */

import bidiModule, { type Bidi } from 'bidi-js';
import { unbreakableRanges } from '#node/formats/pdf/text/break-text.ts';
import type { Inline, Paragraph, TextStyle } from '#node/formats/pdf/text/model.ts';
import { LENGTH_TOLERANCE } from '#node/formats/pdf/text/model.ts';
import { type GlyphRun, shapeText } from '#node/formats/pdf/text/shape-text.ts';
import type { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';

type ImageInline = Extract<Inline, { kind: 'image' }>;
export type Part = GlyphRun | (ImageInline & { readonly level: number });

/** A part and its offset from the left end of the line. */
export interface PlacedPart {
  readonly x: number;
  readonly part: Part;
}

export interface Line {
  readonly parts: readonly PlacedPart[];
  readonly width: number;
  readonly height: number;
  /** From the line's top. */
  readonly baseline: number;
}

interface Word {
  readonly parts: readonly Part[];
  readonly width: number;
  readonly spaces: readonly Part[];
  readonly spacesWidth: number;
  readonly endsLine: boolean;
}

export interface PreparedParagraph {
  readonly words: readonly Word[];
  /** The widths of the widest word and of the unbroken text. */
  readonly minWidth: number;
  readonly maxWidth: number;
  readonly rightToLeft: boolean;
  readonly lineHeight: number;
  /** The paragraph's own style, which determines the height of an empty line. */
  readonly style: TextStyle | null;
}

const RIGHT_TO_LEFT =
  /[\u0590-\u08ff\u200f\u202b\u202e\u2067\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;
const IMAGE_PLACEHOLDER = '\ufffc';
export const PICTURE_WIDTH_MIN = 24;
/** The default ascent, as a fraction of the font size. */
const ASCENT = 0.8;
/** The package is CommonJS, but its typings are not. */
const bidiFactory = bidiModule as unknown as () => Bidi;
let bidi: Bidi | null = null;
let graphemes: Intl.Segmenter | null = null;

export function prepareParagraph(paragraph: Paragraph, typefaces: TypefaceCache): PreparedParagraph {
  const { inlines } = paragraph;
  const text = inlines.map((inline) => (inline.kind === 'text' ? inline.text : IMAGE_PLACEHOLDER)).join('');
  const { levels, rightToLeft } = resolveBidiLevels(text, paragraph);
  const splitRange = createRunSplitter(inlines, text, levels, rightToLeft ? 1 : 0, typefaces);
  const words: Word[] = [];
  let minWidth = 0;
  let lineWidth = 0;
  let maxWidth = 0;
  for (const { start, textEnd, end, endsLine } of unbreakableRanges(text)) {
    const parts = splitRange(start, textEnd);
    const spaces = splitRange(textEnd, endsLine ? end - 1 : end);
    const word = { parts, width: totalWidth(parts), spaces, spacesWidth: totalWidth(spaces), endsLine };
    words.push(word);
    minWidth = Math.max(minWidth, minPartsWidth(parts));
    maxWidth = Math.max(maxWidth, lineWidth + word.width);
    lineWidth = endsLine ? 0 : lineWidth + word.width + word.spacesWidth;
  }
  const style = inlines.find((inline) => inline.kind === 'text')?.style ?? null;
  return { words, minWidth, maxWidth, rightToLeft, lineHeight: paragraph.lineHeight, style };
}

function resolveBidiLevels(
  text: string,
  { direction }: Paragraph,
): { levels: Uint8Array | null; rightToLeft: boolean } {
  if (direction !== 'rtl' && !RIGHT_TO_LEFT.test(text)) return { levels: null, rightToLeft: false };
  bidi ??= bidiFactory();
  const levels = new Uint8Array(text.length);
  let baseLevel: number | undefined;
  let start = 0;
  for (const end of findBidiSectionEnds(text)) {
    const section = bidi.getEmbeddingLevels(
      text.slice(start, end),
      direction === 'auto' ? undefined : direction,
    );
    levels.set(section.levels, start);
    baseLevel ??= section.paragraphs[0]?.level;
    start = end;
  }
  return { levels, rightToLeft: (baseLevel ?? 0) % 2 === 1 };
}

const NON_LETTERS_MAX = 1_000;
const NON_LETTERS = new RegExp(`\\P{L}{1,${NON_LETTERS_MAX}}`, 'gu');

/** From each digit, bidi-js searches back to a letter. Long runs without one are split, or they would take quadratic time. */
function* findBidiSectionEnds(text: string): Generator<number> {
  for (const { 0: run, index } of text.matchAll(NON_LETTERS))
    if (run.length >= NON_LETTERS_MAX) yield index + run.length;
  yield text.length;
}

/**
 * Returns a function that splits a range of text wherever the inline or the bidirectional level changes. Ranges must be
 * requested in order.
 */
function createRunSplitter(
  inlines: readonly Inline[],
  text: string,
  levels: Uint8Array | null,
  base: number,
  typefaces: TypefaceCache,
): (start: number, end: number) => Part[] {
  const starts: number[] = [];
  let offset = 0;
  for (const inline of inlines) {
    starts.push(offset);
    offset += inline.kind === 'text' ? inline.text.length : 1;
  }
  let index = 0;
  return (start, end) => {
    const parts: Part[] = [];
    let from = start;
    while (from < end) {
      while ((starts[index + 1] ?? Number.POSITIVE_INFINITY) <= from) index += 1;
      const inline = inlines[index]!;
      const level = levels?.[from] ?? base;
      let to = Math.min(end, starts[index + 1] ?? end);
      if (levels !== null) {
        for (let i = from + 1; i < to; i += 1) if (levels[i] !== level) to = i;
      }
      if (inline.kind === 'image') parts.push({ ...inline, level });
      else parts.push(...shapeText(typefaces, text.slice(from, to), inline.style, level));
      from = to;
    }
    return parts;
  };
}

/** Images can shrink in a narrow column. */
const minPartsWidth = (parts: readonly Part[]): number =>
  parts.reduce(
    (sum, part) => sum + (part.kind === 'image' ? Math.min(part.width, PICTURE_WIDTH_MIN) : part.width),
    0,
  );

const totalWidth = (parts: readonly Part[]): number => parts.reduce((sum, part) => sum + part.width, 0);

/** Lines at most `width` wide; a word or image that is wider is broken or made smaller. */
export function fillLines(prepared: PreparedParagraph, width: number, typefaces: TypefaceCache): Line[] {
  const lines: Line[] = [];
  let lineParts: Part[] = [];
  let lineWidth = 0;
  let spaces: Part[] = [];
  let spacesWidth = 0;
  const endLine = () => {
    lines.push(buildLine(lineParts, prepared));
    lineParts = [];
    lineWidth = 0;
    spaces = [];
    spacesWidth = 0;
  };
  for (const word of prepared.words) {
    if (lineParts.length > 0 && lineWidth + spacesWidth + word.width > width + LENGTH_TOLERANCE) endLine();
    let fragments: readonly (readonly Part[])[] = [word.parts];
    if (word.width > width + LENGTH_TOLERANCE) fragments = breakToFit(word.parts, width, typefaces);
    fragments.forEach((fragment, i) => {
      if (i > 0) endLine();
      lineParts.push(...spaces);
      lineWidth += spacesWidth + totalWidth(fragment);
      lineParts.push(...fragment);
      spaces = [];
      spacesWidth = 0;
    });
    spaces.push(...word.spaces);
    spacesWidth += word.spacesWidth;
    if (word.endsLine) endLine();
  }
  if (lineParts.length > 0) lines.push(buildLine(lineParts, prepared));
  return lines;
}

/** Splits a long word or scales a wide image to fit. */
function breakToFit(parts: readonly Part[], width: number, typefaces: TypefaceCache): Part[][] {
  const fragments: Part[][] = [[]];
  let available = width;
  const append = (part: Part) => {
    if (part.width > available + LENGTH_TOLERANCE && fragments.at(-1)!.length > 0) {
      fragments.push([]);
      available = width;
    }
    fragments.at(-1)!.push(part);
    available -= part.width;
  };
  for (const part of parts) {
    if (part.kind === 'image') {
      const scale = Math.min(1, width / part.width);
      append({ ...part, width: part.width * scale, height: part.height * scale });
    } else if (part.width <= available) append(part);
    else for (const fragment of splitByGraphemes(part, available, width, typefaces)) append(fragment);
  }
  return fragments;
}

function* splitByGraphemes(
  run: GlyphRun,
  available: number,
  width: number,
  typefaces: TypefaceCache,
): Generator<GlyphRun> {
  graphemes ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  let remaining = available;
  let text = '';
  let textWidth = 0;
  const shapeAll = (fragment: string) => shapeText(typefaces, fragment, run.style, run.level);
  for (const { segment } of graphemes.segment(run.original)) {
    const segmentWidth = totalWidth(shapeAll(segment));
    if (text !== '' && textWidth + segmentWidth > remaining) {
      yield* shapeAll(text);
      text = '';
      textWidth = 0;
      remaining = width;
    }
    text += segment;
    textWidth += segmentWidth;
  }
  if (text !== '') yield* shapeAll(text);
}

function buildLine(parts: readonly Part[], { lineHeight, style, rightToLeft }: PreparedParagraph): Line {
  let lineAscent = 0;
  let lineDescent = 0;
  const grow = (size: number, ascent: number, descent: number) => {
    const leading = Math.max(0, size * lineHeight - (ascent + descent)) / 2;
    lineAscent = Math.max(lineAscent, ascent + leading);
    lineDescent = Math.max(lineDescent, descent + leading);
  };
  if (parts.length === 0 && style !== null)
    grow(style.sizePt, style.sizePt * ASCENT, style.sizePt * (1 - ASCENT));
  for (const part of parts) {
    if (part.kind === 'image') {
      lineAscent = Math.max(lineAscent, part.height);
      continue;
    }
    const size = part.style.sizePt;
    // Tall scripts such as Thai and Burmese need more room.
    const ascent = Math.min(part.face.ascent, 1.3) * size - 0.2 * size;
    grow(size, Math.max(ascent, ASCENT * size), Math.min(part.face.descent, 0.6) * size);
  }
  let x = 0;
  const placed: PlacedPart[] = [];
  for (const part of visualOrder(parts, rightToLeft ? 1 : 0)) {
    placed.push({ x, part });
    x += part.width;
  }
  return { parts: placed, width: x, height: lineAscent + lineDescent, baseline: lineAscent };
}

/** UAX #9 L1 (spaces at the end are not in the line) and L2. */
function visualOrder(parts: readonly Part[], base: number): readonly Part[] {
  const highest = parts.reduce((level, part) => Math.max(level, part.level), base);
  if (highest === 0) return parts;
  const order = [...parts];
  for (let level = highest; level > 0; level -= 1) {
    for (let i = 0; i < order.length; i += 1) {
      if (order[i]!.level < level) continue;
      let end = i;
      while (end < order.length && order[end]!.level >= level) end += 1;
      order.splice(i, end - i, ...order.slice(i, end).reverse());
      i = end;
    }
  }
  return order;
}
