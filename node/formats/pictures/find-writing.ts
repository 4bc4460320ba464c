/**
 * Finds print and handwriting in a picture without reading it: upright strokes of about one height, side by side.
 * This works for any size, script and colour. Time is linear in the number of pixels.
 */
import type { GreyPicture } from './grey-picture.ts';
import { type Box, type Chain, HEIGHT_MIN, joinStrokes, markEdges, traceStrokes } from './strokes.ts';

/** A word, or several words on one line. */
export interface Phrase extends Readonly<Box> {
  /** An estimate from the number of strokes. */
  readonly letters: number;
  /** The shade of the background. */
  readonly paper: number;
  /** How far the ink is from `paper`; negative if it is darker. */
  readonly contrast: number;
  /** Without one, it may be the texture of a photo. */
  readonly hasPlainBackground: boolean;
}

/** Shorter phrases are mostly artwork. */
export const PHRASE_LETTERS_MIN = 2.5;

/** From this height, bold capitals may fill even the first and last row of their box. */
const DISPLAY_HEIGHT_MIN = 16;
const EDGES_PER_LETTER = 3.4;
/** In line heights. */
const LETTER_WIDTH_MIN = 0.5;
/** The share of a phrase's box and margin that must have the shade of the background. */
const PAPER_SHARE_MIN = 0.4;
/** Anything smaller or shorter in a photo is mostly texture. */
const LABEL_LETTERS_MIN = 5;
const LABEL_HEIGHT_MIN = 6;
const SAMPLES_PER_SIDE = 8;
/** In stroke heights. */
const SAMPLED_SQUARE_SIDE = 1.5;
/** How many times the picture's area may be measured. Nested outlines would otherwise take quadratic time. */
const MEASURED_AREAS_MAX = 8;
/** The percentiles that stand for the darkest and the lightest ink, so that stray pixels do not count. */
const DARKEST_PERCENTILE = 0.02;
const LIGHTEST_PERCENTILE = 0.98;

export interface Writing {
  readonly phrases: readonly Phrase[];
  /** Phrases on a plain background, such as a label in a photo, that are part of one in `phrases` without such a background. */
  readonly labels: readonly Phrase[];
}

/** Returns null for a picture that is too intricate to search. */
export function findWriting(picture: GreyPicture): Writing | null {
  const edges = markEdges(picture);
  const chains = joinStrokes(traceStrokes(edges, picture.width), picture.height);
  const phrases = measureChains(picture, edges, chains);
  if (phrases === null) return null;
  // A chain that starts in the texture of a photo may run on into a line of print.
  const strokesOnPaper = chains
    .filter((chain) => !phrases.get(chain)?.hasPlainBackground)
    .flatMap(({ strokes }) => strokes.filter((stroke) => isOnPaper(picture, stroke)));
  const labels = measureChains(picture, edges, joinStrokes(strokesOnPaper, picture.height));
  if (labels === null) return null;
  return {
    phrases: [...phrases.values()],
    labels: [...labels.values()].filter(
      ({ hasPlainBackground, letters }) => hasPlainBackground && letters >= LABEL_LETTERS_MIN,
    ),
  };
}

function measureChains(picture: GreyPicture, edges: Uint8Array, chains: Chain[]): Map<Chain, Phrase> | null {
  const phrases = new Map<Chain, Phrase>();
  let pixelsLeft = MEASURED_AREAS_MAX * picture.pixels.length;
  for (const chain of chains) {
    pixelsLeft -= (chain.right - chain.left) * (chain.bottom - chain.top);
    if (pixelsLeft < 0) return null;
    const phrase = measurePhrase(picture, edges, chain);
    if (phrase) phrases.set(chain, phrase);
  }
  return phrases;
}

/** Whether enough of a square around the stroke has its lightest or its darkest shade. Takes constant time. */
function isOnPaper({ width, height, pixels }: GreyPicture, { left, top, right, bottom }: Box): boolean {
  if (bottom - top < LABEL_HEIGHT_MIN) return false;
  const step = (SAMPLED_SQUARE_SIDE * (bottom - top)) / (SAMPLES_PER_SIDE - 1);
  const locate = (middle: number, index: number, size: number): number =>
    Math.min(size - 1, Math.max(0, Math.floor(middle + (index - (SAMPLES_PER_SIDE - 1) / 2) * step)));
  const shades: number[] = [];
  for (let row = 0; row < SAMPLES_PER_SIDE; row += 1) {
    const rowStart = locate((top + bottom) / 2, row, height) * width;
    for (let column = 0; column < SAMPLES_PER_SIDE; column += 1)
      shades.push(pixels[rowStart + locate((left + right) / 2, column, width)]!);
  }
  const darkest = Math.min(...shades);
  const lightest = Math.max(...shades);
  const tolerance = (lightest - darkest) / 6;
  return [darkest, lightest].some(
    (paper) => shades.filter((shade) => Math.abs(shade - paper) <= tolerance).length >= shades.length / 2,
  );
}

/** Returns null for a rule or a frame. */
function measurePhrase(picture: GreyPicture, edges: Uint8Array, box: Box): Phrase | null {
  const { width, height, pixels } = picture;
  const { left, top, right, bottom } = box;
  if ((right - left) * 5 < bottom - top) return null;
  const margin = Math.ceil((bottom - top) / 5);
  const first = Math.max(0, top - margin);
  const shades = new Uint32Array(256);
  const edgeCounts = new Uint32Array(Math.min(height, bottom + margin) - first);
  for (let row = 0; row < edgeCounts.length; row += 1) {
    for (let offset = (first + row) * width + left; offset < (first + row) * width + right; offset += 1) {
      shades[pixels[offset]!]! += 1;
      if (edges[offset] !== 0 && edges[offset] !== edges[offset - 1]) edgeCounts[row]! += 1;
    }
  }
  const total = edgeCounts.length * (right - left);
  const paper = findPaper(picture, box);
  const darkest = findPercentile(shades, total * DARKEST_PERCENTILE) - paper;
  const lightest = findPercentile(shades, total * LIGHTEST_PERCENTILE) - paper;
  const contrast = -darkest >= lightest ? darkest : lightest;
  if (contrast === 0) return null;
  const tolerance = Math.max(6, Math.round(Math.abs(contrast) / 10));
  const paperShades = shades.subarray(Math.max(0, paper - tolerance), paper + tolerance + 1);
  const edgesMax = edgeCounts.reduce((max, count) => Math.max(max, count));
  const hasPlainBackground =
    paperShades.reduce((sum, count) => sum + count) >= total * PAPER_SHARE_MIN &&
    (edgeCounts[0]! + edgeCounts.at(-1)!) * 3 <= edgesMax;
  const letters = estimateLetters(edgeCounts.subarray(top - first, bottom - first), right - left);
  return { left, top, right, bottom, letters, paper, contrast, hasPlainBackground };
}

/** From the number of edges in each row. The grid of a table may join several lines, so a nearly empty row ends one. */
function estimateLetters(edgeCounts: Uint32Array, width: number): number {
  let letters = 0;
  let edgesMax = 0;
  let lineHeight = 0;
  for (const count of [...edgeCounts, 0]) {
    if (count * 6 >= edgesMax) {
      edgesMax = Math.max(edgesMax, count);
      lineHeight += 1;
      continue;
    }
    // Hatching has more edges than letters of its height could have.
    if (lineHeight >= HEIGHT_MIN)
      letters += Math.min(edgesMax / EDGES_PER_LETTER, width / (lineHeight * LETTER_WIDTH_MIN));
    edgesMax = 0;
    lineHeight = 0;
  }
  return letters;
}

/** The median shade of a box, with extra weight on the rows along its border, because bold letters may fill most of it. */
function findPaper({ width, height, pixels }: GreyPicture, { left, top, right, bottom }: Box): number {
  const shades = new Uint32Array(256);
  let total = 0;
  const margin = bottom - top >= DISPLAY_HEIGHT_MIN ? 1 : 0;
  for (let y = Math.max(0, top - margin); y < Math.min(height, bottom + margin); y += 1) {
    const weight = y <= top || y >= bottom - 1 ? Math.ceil((bottom - top) / 4) : 1;
    for (let offset = y * width + left; offset < y * width + right; offset += 1)
      shades[pixels[offset]!]! += weight;
    total += weight * (right - left);
  }
  return findPercentile(shades, total / 2);
}

function findPercentile(shades: Uint32Array, rank: number): number {
  let count = 0;
  return shades.findIndex((pixelCount) => {
    count += pixelCount;
    return count > rank;
  });
}
