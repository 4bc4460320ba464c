/**
 * Finds print and handwriting in a picture without reading it: upright strokes of about one height, side by side.
 * This works for any size, script and colour. Time is linear in the number of pixels.
 */
import type { GreyPicture } from './grey-picture.ts';

/** In pixels. `right` and `bottom` are exclusive. */
export interface Box {
  left: number;
  top: number;
  right: number;
  bottom: number;
}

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

/** The least difference in shade across the side of a stroke. Noise and JPEG artefacts stay below it. */
const EDGE_CONTRAST_MIN = 28;
/** Next to strong edges, JPEG ringing reaches this share of their contrast. */
const RINGING_SHARE = 0.25;
const TILE = 16;
const HEIGHT_MIN = 3;
/** From this height, bold capitals may fill even the first and last row of their box. */
const DISPLAY_HEIGHT_MIN = 16;
/** Neighbours in a phrase differ in height by at most this factor. */
const HEIGHT_RATIO_MAX = 2.6;
/** The widest gap in a phrase, in heights. */
const GAP_MAX = 1.2;
const EDGES_PER_LETTER = 3.4;
/** In line heights. */
const LETTER_WIDTH_MIN = 0.5;
/** The share of a phrase's box and margin that must have the shade of the background. */
const PAPER_SHARE_MIN = 0.4;
/** Anything smaller or shorter in a photo is mostly texture. */
const LABEL_LETTERS_MIN = 5;
const LABEL_HEIGHT_MIN = 6;
const SAMPLES_PER_SIDE = 8;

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
  // Nested outlines would otherwise take quadratic time.
  let pixelsLeft = 8 * picture.pixels.length;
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
  const step = (1.5 * (bottom - top)) / (SAMPLES_PER_SIDE - 1);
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

const RISING = 1;
const FALLING = 2;
const TRACED = 4;

/** Marks where the shade changes from left to right. Horizontal rules leave no mark, and vertical ones are removed. */
function markEdges({ width, height, pixels }: GreyPicture): Uint8Array {
  const columns = Math.ceil(width / TILE);
  const peaks = new Uint8Array(columns * Math.ceil(height / TILE));
  for (let y = 0; y < height; y += 1) {
    const tileRow = Math.floor(y / TILE) * columns;
    for (let x = 1, offset = y * width + 1; x < width - 1; x += 1, offset += 1) {
      const tile = tileRow + Math.floor(x / TILE);
      peaks[tile] = Math.max(peaks[tile]!, Math.abs(pixels[offset + 1]! - pixels[offset - 1]!));
    }
  }
  const edges = new Uint8Array(pixels.length);
  for (let y = 0; y < height; y += 1) {
    const tileRow = Math.floor(y / TILE) * columns;
    for (let x = 1, offset = y * width + 1; x < width - 1; x += 1, offset += 1) {
      const change = pixels[offset + 1]! - pixels[offset - 1]!;
      if (Math.abs(change) < EDGE_CONTRAST_MIN) continue;
      if (Math.abs(change) >= peaks[tileRow + Math.floor(x / TILE)]! * RINGING_SHARE)
        edges[offset] = change > 0 ? RISING : FALLING;
    }
  }
  return edges;
}

/** The boxes of connected edges of one direction. Each is one side of a stroke. */
function traceStrokes(edges: Uint8Array, width: number): Box[] {
  const strokes: Box[] = [];
  const steps = [-width - 1, -width, -width + 1, -1, 1, width - 1, width, width + 1];
  const stack: number[] = [];
  for (let start = 0; start < edges.length; start += 1) {
    const direction = edges[start]!;
    if (direction === 0 || direction & TRACED) continue;
    const box = { left: width, top: Math.floor(start / width), right: 0, bottom: 0 };
    edges[start] = direction | TRACED;
    for (let offset: number | undefined = start; offset !== undefined; offset = stack.pop()) {
      const y = Math.floor(offset / width);
      box.left = Math.min(box.left, offset - y * width);
      box.right = Math.max(box.right, offset - y * width + 1);
      box.bottom = Math.max(box.bottom, y + 1);
      for (const step of steps) {
        if (edges[offset + step] !== direction) continue;
        edges[offset + step] = direction | TRACED;
        stack.push(offset + step);
      }
    }
    if (box.bottom - box.top >= HEIGHT_MIN) strokes.push(box);
  }
  return strokes;
}

interface Chain extends Box {
  readonly strokes: Box[];
  /** The rows of the last full-size stroke, so that a chain can follow a slanted line. */
  lineTop: number;
  lineBottom: number;
}

/** Sweeps from left to right. Each row remembers the last chains that crossed it. */
function joinStrokes(strokes: Box[], pictureHeight: number): Chain[] {
  const chains: Chain[] = [];
  const recent = Array.from({ length: pictureHeight }, (): Chain[] => []);
  for (const stroke of strokes.sort((a, b) => a.left - b.left)) {
    const { top, bottom } = stroke;
    let chain = recent[(top + bottom) >> 1]!.findLast((candidate) => continues(candidate, stroke));
    if (chain === undefined) {
      chain = { ...stroke, strokes: [], lineTop: top, lineBottom: bottom };
      chains.push(chain);
    }
    chain.strokes.push(stroke);
    chain.top = Math.min(chain.top, top);
    chain.bottom = Math.max(chain.bottom, bottom);
    chain.right = Math.max(chain.right, stroke.right);
    if (bottom - top >= 0.7 * (chain.lineBottom - chain.lineTop)) {
      chain.lineTop = top;
      chain.lineBottom = bottom;
    }
    for (let y = top; y < bottom; y += 1) {
      const row = recent[y]!;
      if (!row.includes(chain) && row.push(chain) > 3) row.shift();
    }
  }
  return chains.filter((chain) => chain.strokes.length >= 2);
}

function continues(chain: Chain, stroke: Box): boolean {
  const lineHeight = chain.lineBottom - chain.lineTop;
  const height = stroke.bottom - stroke.top;
  const overlap = Math.min(chain.lineBottom, stroke.bottom) - Math.max(chain.lineTop, stroke.top);
  // Fragments, such as the end of a bar, belong to the letters around them, but not to a rule.
  const isFragment =
    chain.strokes.length > 2 && stroke.left <= chain.right + lineHeight / 2 && height * 8 > lineHeight;
  return (
    overlap * 2 >= Math.min(lineHeight, height) &&
    height <= lineHeight * HEIGHT_RATIO_MAX &&
    (isFragment || lineHeight <= height * HEIGHT_RATIO_MAX) &&
    stroke.left - chain.right <= GAP_MAX * Math.max(lineHeight, height)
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
  const darkest = findPercentile(shades, total * 0.02) - paper;
  const lightest = findPercentile(shades, total * 0.98) - paper;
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
