/**
 * Breaks a paragraph into lines. Words are shaped once and can then be filled into any width; each line is put into
 * visual order.
 */

import { unbreakableRanges } from '#node/formats/pdf/text/break-text.ts';
import {
  type Inline,
  LENGTH_TOLERANCE,
  type Paragraph,
  type TextStyle,
} from '#node/formats/pdf/text/model.ts';
import { type GlyphRun, shapeText } from '#node/formats/pdf/text/shape-text.ts';
import type { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';
import { type BidiLevels, resolveBidiLevels, visualOrder } from './bidi.ts';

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

const IMAGE_PLACEHOLDER = '\ufffc';
export const PICTURE_WIDTH_MIN = 24;
/** The default ascent, as a fraction of the font size. */
const ASCENT = 0.8;
/** Limits on a typeface's own metrics, in font sizes. */
const ASCENT_MAX = 1.3;
const DESCENT_MAX = 0.6;
/** The part of a typeface's ascent that may reach into the line above. */
const ASCENT_OVERLAP = 0.2;
let graphemes: Intl.Segmenter | null = null;

export function prepareParagraph(paragraph: Paragraph, typefaces: TypefaceCache): PreparedParagraph {
  const { inlines } = paragraph;
  const text = inlines.map((inline) => (inline.kind === 'text' ? inline.text : IMAGE_PLACEHOLDER)).join('');
  const bidiLevels = resolveBidiLevels(text, paragraph);
  const { rightToLeft } = bidiLevels;
  const splitRange = createRunSplitter(inlines, text, bidiLevels, typefaces);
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

/**
 * Returns a function that splits a range of text wherever the inline or the bidirectional level changes. Ranges must be
 * requested in order.
 */
function createRunSplitter(
  inlines: readonly Inline[],
  text: string,
  { levels, rightToLeft }: BidiLevels,
  typefaces: TypefaceCache,
): (start: number, end: number) => Part[] {
  const base = rightToLeft ? 1 : 0;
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
    const ascent = Math.min(part.face.ascent, ASCENT_MAX) * size - ASCENT_OVERLAP * size;
    grow(size, Math.max(ascent, ASCENT * size), Math.min(part.face.descent, DESCENT_MAX) * size);
  }
  let x = 0;
  const placed: PlacedPart[] = [];
  for (const part of visualOrder(parts, rightToLeft ? 1 : 0)) {
    placed.push({ x, part });
    x += part.width;
  }
  return { parts: placed, width: x, height: lineAscent + lineDescent, baseline: lineAscent };
}
