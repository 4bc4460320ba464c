/**
 * Redraws the writing of a picture in black on white, at the size that Tesseract reads best. This undoes dark mode, shaded
 * and selected rows, and leaves out grid lines and artwork, which confuse it and take most of its time.
 */

import { PIXELS_MAX } from './dimensions.ts';
import type { Phrase } from './find-writing.ts';
import type { GreyPicture } from './grey-picture.ts';
import type { Box } from './strokes.ts';

/** Where a phrase is on a sheet. */
export type SheetPhrase = Readonly<Box> & Pick<Phrase, 'letters'>;

export interface OcrSheet extends GreyPicture {
  readonly phrases: readonly SheetPhrase[];
}

/** The height of a line of print, in pixels. */
const LINE_HEIGHT = 32;
const SCALE_MAX = 4;
const MARGIN = 16;
/** Around a phrase, in multiples of its height. */
const PADDING = { left: 0.4, top: 0.25, right: 0.7, bottom: 0.15 };
/** Tesseract rejects more than 32,767 pixels. */
const SIDE_MAX = 30_000;

/** `phrases` must not be empty. */
export function drawOcrSheet(picture: GreyPicture, phrases: readonly Phrase[]): OcrSheet {
  const padded = phrases.map((phrase) => pad(phrase, picture));
  const bounds = padded.reduce<Box>(enclose, padded[0]!);
  const sourceWidth = bounds.right - bounds.left;
  const sourceHeight = bounds.bottom - bounds.top;
  const scale = Math.min(
    SCALE_MAX,
    LINE_HEIGHT / findTypicalHeight(phrases),
    Math.sqrt(PIXELS_MAX / 2 / (sourceWidth * sourceHeight)),
    SIDE_MAX / Math.max(sourceWidth, sourceHeight),
  );
  const place = ({ left, top, right, bottom }: Box): Box => ({
    left: MARGIN + Math.floor((left - bounds.left) * scale),
    top: MARGIN + Math.floor((top - bounds.top) * scale),
    right: MARGIN + Math.ceil((right - bounds.left) * scale),
    bottom: MARGIN + Math.ceil((bottom - bounds.top) * scale),
  });
  const width = place(bounds).right + MARGIN;
  const height = place(bounds).bottom + MARGIN;
  const pixels = new Uint8Array(width * height).fill(255);
  // The longest phrases come last, and so decide the shades where boxes overlap.
  for (const phrase of padded.sort((a, b) => a.letters - b.letters)) {
    const { left, top, right, bottom } = place(phrase);
    for (let y = top; y < bottom; y += 1) {
      const sourceY = bounds.top + (y - MARGIN + 0.5) / scale - 0.5;
      for (let x = left; x < right; x += 1) {
        const shade = interpolate(picture, bounds.left + (x - MARGIN + 0.5) / scale - 0.5, sourceY);
        pixels[y * width + x] = 255 * (1 - clamp((shade - phrase.paper) / phrase.contrast, 1));
      }
    }
  }
  return {
    width,
    height,
    pixels,
    phrases: phrases.map((phrase) => ({ ...place(phrase), letters: phrase.letters })),
  };
}

/** Copies phrases of a sheet, all at one height and each on a line of its own. `phrases` must not be empty. */
export function drawPhraseList(sheet: GreyPicture, phrases: readonly SheetPhrase[]): OcrSheet {
  const pitch = 2 * LINE_HEIGHT;
  const lines = phrases.map((phrase, index) => {
    const scale = LINE_HEIGHT / (phrase.bottom - phrase.top);
    const box = pad(phrase, sheet);
    const width = Math.ceil((box.right - box.left) * scale);
    return { phrase, scale, box, width, top: MARGIN + index * pitch };
  });
  const width = Math.max(...lines.map((line) => line.width)) + 2 * MARGIN;
  const height = lines.length * pitch + MARGIN;
  const pixels = new Uint8Array(width * height).fill(255);
  const placed = lines.map(({ phrase, scale, box, ...line }) => {
    for (let y = 0; y < Math.min(pitch, (box.bottom - box.top) * scale); y += 1)
      for (let x = 0; x < line.width; x += 1)
        pixels[(line.top + y) * width + MARGIN + x] = interpolate(
          sheet,
          box.left + x / scale,
          box.top + y / scale,
        );
    const left = MARGIN + Math.floor((phrase.left - box.left) * scale);
    const top = line.top + Math.floor((phrase.top - box.top) * scale);
    const right = MARGIN + Math.ceil((phrase.right - box.left) * scale);
    return { left, top, right, bottom: top + LINE_HEIGHT, letters: phrase.letters };
  });
  return { width, height, pixels, phrases: placed };
}

const enclose = (a: Box, b: Box): Box => ({
  left: Math.min(a.left, b.left),
  top: Math.min(a.top, b.top),
  right: Math.max(a.right, b.right),
  bottom: Math.max(a.bottom, b.bottom),
});

const clamp = (value: number, max: number): number => Math.min(max, Math.max(0, value));

/** Makes room for accents, bars and punctuation, which have no upright stroke. */
function pad<T extends Box>(phrase: T, { width, height }: GreyPicture): T {
  const size = phrase.bottom - phrase.top;
  return {
    ...phrase,
    left: clamp(phrase.left - Math.ceil(size * PADDING.left), width),
    top: clamp(phrase.top - Math.ceil(size * PADDING.top), height),
    right: clamp(phrase.right + Math.ceil(size * PADDING.right), width),
    bottom: clamp(phrase.bottom + Math.ceil(size * PADDING.bottom), height),
  };
}

/** The height that two thirds of the letters reach. Small print matters more than headings. */
function findTypicalHeight(phrases: readonly Phrase[]): number {
  let lettersLeft = phrases.reduce((sum, { letters }) => sum + letters, 0) / 3;
  const sorted = phrases.toSorted((a, b) => a.bottom - a.top - (b.bottom - b.top));
  const { top, bottom } = sorted.find(({ letters }) => {
    lettersLeft -= letters;
    return lettersLeft <= 0;
  })!;
  return bottom - top;
}

function interpolate({ width, height, pixels }: GreyPicture, sourceX: number, sourceY: number): number {
  const x = clamp(sourceX, width - 1);
  const y = clamp(sourceY, height - 1);
  const upper = Math.floor(y) * width;
  const lower = Math.ceil(y) * width;
  const left = Math.floor(x);
  const right = Math.ceil(x);
  const above = pixels[upper + left]! + (pixels[upper + right]! - pixels[upper + left]!) * (x - left);
  const below = pixels[lower + left]! + (pixels[lower + right]! - pixels[lower + left]!) * (x - left);
  return above + (below - above) * (y - Math.floor(y));
}
