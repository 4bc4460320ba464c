/** Measures how much of a picture looks like print or handwriting: thin strokes on an even background. It recognises no letters. */
import { area, type Box } from './pdf-drawing.ts';
import type { Raster } from './pdf-raster.ts';

/** A block is about as large as two lines of a letter on A4. */
const BLOCKS_PER_SIDE = 40;
const SAMPLES_PER_SIDE = 32;
const BLOCK_PIXELS_MIN = 24;
// Differences in grey, out of 255.
const BACKGROUND_TOLERANCE = 16;
const STROKE_CONTRAST_MIN = 48;
const BACKGROUND_SHARE_MIN = 0.55;
const PHOTO_TEXTURE_MIN = 0.2;
const PAPER_SHADE_MIN = 150;
const PAPER_SHARE_MIN = 0.85;
/** In each direction. A rule, an edge or a curve has no more than one per line of samples. */
const CROSSED_LINES_MIN = 3;
/** Of the height, at the top and at the bottom. */
const LETTERHEAD_HEIGHT_SHARE = 0.12;
/** Of the width, on the right. */
const LETTERHEAD_WIDTH_SHARE = 0.25;

export interface PrintMeasure {
  /** The share of the picture that shows print. Zero in a photo, whose textures are mistaken for it. */
  readonly share: number;
  readonly isPhoto: boolean;
}

/** Divides a raster into square blocks of `side` pixels. */
interface BlockGrid {
  readonly raster: Raster;
  readonly side: number;
  readonly columns: number;
  readonly rows: number;
}

/** `box` is the raster's place on the page. What lies in the `ignored` boxes is left out. */
export function measurePrint(raster: Raster, box: Box, ignored: readonly Box[]): PrintMeasure {
  const side = Math.max(BLOCK_PIXELS_MIN, Math.ceil(Math.max(raster.width, raster.height) / BLOCKS_PER_SIDE));
  const grid = {
    raster,
    side,
    columns: Math.floor(raster.width / side),
    rows: Math.floor(raster.height / side),
  };
  const blocks = markIgnoredBlocks(grid, box, ignored);
  const backgrounds: number[] = [];
  const counts = { blank: 0, print: 0, texture: 0 };
  for (const [block, isIgnored] of blocks.entries()) {
    if (isIgnored) continue;
    const samples = sampleBlock(grid, block);
    const background = findMedian(samples);
    backgrounds.push(background);
    counts[classifyBlock(samples, background)] += 1;
  }
  const isTextured = counts.texture > Math.max(counts.print, PHOTO_TEXTURE_MIN * backgrounds.length);
  if (isTextured && !isPaper(backgrounds)) return { share: 0, isPhoto: true };
  // On paper, texture is the grain of a bad scan, in which print may hide.
  return {
    share: (counts.print + (isTextured ? counts.texture : 0)) / Math.max(1, blocks.length),
    isPhoto: false,
  };
}

/** Returns one entry per block, row by row: 1 if the block touches an `ignored` box. */
function markIgnoredBlocks(
  { raster, side, columns, rows }: BlockGrid,
  box: Box,
  ignored: readonly Box[],
): Uint8Array {
  const blocks = new Uint8Array(columns * rows);
  const toBlocks = (points: number, count: number): number =>
    Math.min(count, Math.max(0, (points * raster.scale) / side));
  for (const part of ignored.filter((candidate) => area(candidate) > 0)) {
    const left = Math.floor(toBlocks(part.left - box.left, columns));
    const right = Math.ceil(toBlocks(part.right - box.left, columns));
    const top = Math.floor(toBlocks(part.top - box.top, rows));
    const bottom = toBlocks(part.bottom - box.top, rows);
    for (let row = top; row < bottom; row += 1) blocks.fill(1, row * columns + left, row * columns + right);
  }
  return blocks;
}

function sampleBlock({ raster, side, columns }: BlockGrid, block: number): Uint8Array {
  const samples = new Uint8Array(SAMPLES_PER_SIDE ** 2);
  const step = side / SAMPLES_PER_SIDE;
  const corner = (Math.floor(block / columns) * raster.width + (block % columns)) * side;
  for (let y = 0; y < SAMPLES_PER_SIDE; y += 1)
    for (let x = 0; x < SAMPLES_PER_SIDE; x += 1)
      samples[y * SAMPLES_PER_SIDE + x] =
        raster.pixels[corner + Math.floor(y * step) * raster.width + Math.floor(x * step)]!;
  return samples;
}

/** The edges of a page-sized picture, where stationery has its addresses. */
export function findLetterhead(box: Box): Box[] {
  const width = box.right - box.left;
  const height = box.bottom - box.top;
  return [
    { ...box, bottom: box.top + LETTERHEAD_HEIGHT_SHARE * height },
    { ...box, top: box.bottom - LETTERHEAD_HEIGHT_SHARE * height },
    { ...box, left: box.right - LETTERHEAD_WIDTH_SHARE * width },
  ];
}

const findMedian = (shades: Uint8Array): number => shades.toSorted()[shades.length >> 1]!;

function isPaper(backgrounds: readonly number[]): boolean {
  const paper = findMedian(Uint8Array.from(backgrounds));
  const similar = backgrounds.filter((shade) => Math.abs(shade - paper) <= 2 * BACKGROUND_TOLERANCE);
  return paper >= PAPER_SHADE_MIN && similar.length >= PAPER_SHARE_MIN * backgrounds.length;
}

function classifyBlock(samples: Uint8Array, background: number): 'blank' | 'print' | 'texture' {
  let even = 0;
  for (const grey of samples) if (Math.abs(grey - background) <= BACKGROUND_TOLERANCE) even += 1;
  if (even < BACKGROUND_SHARE_MIN * samples.length) return 'texture';
  const isPrint =
    even < samples.length &&
    countCrossedLines(samples, background, 1, SAMPLES_PER_SIDE) >= CROSSED_LINES_MIN &&
    countCrossedLines(samples, background, SAMPLES_PER_SIDE, 1) >= CROSSED_LINES_MIN;
  return isPrint ? 'print' : 'blank';
}

/** Counts the rows or columns of samples that cross at least two strokes. */
function countCrossedLines(samples: Uint8Array, background: number, step: number, lineStep: number): number {
  let lines = 0;
  for (let line = 0; line < SAMPLES_PER_SIDE; line += 1) {
    let strokes = 0;
    let isInStroke = false;
    for (let position = 0; position < SAMPLES_PER_SIDE; position += 1) {
      const contrast = Math.abs(samples[line * lineStep + position * step]! - background);
      if (!isInStroke && contrast >= STROKE_CONTRAST_MIN) {
        strokes += 1;
        isInStroke = true;
      } else if (contrast < STROKE_CONTRAST_MIN / 2) isInStroke = false;
    }
    if (strokes >= 2) lines += 1;
  }
  return lines;
}
