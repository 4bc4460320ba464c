/** Finds the parts of a PDF page that pictures cover, and the text that lies over each. */
import { area, type Box, intersect, type Matrix, multiply, transformBox } from './pdf-drawing.ts';
import type { TextRun } from './pdf-runs.ts';

export interface Region {
  readonly box: Box;
  /** The share of the page that it covers. */
  readonly share: number;
  /** It lies where stationery has its logo and addresses. */
  readonly isAtEdge: boolean;
  /** Upright, and about as much higher than wide as A4 and US Letter. */
  readonly isSheet: boolean;
  /** The share of it that text covers. */
  readonly textShare: number;
  /** The characters over it, except small print in the margins of the page. A repeated watermark counts once. */
  readonly characters: number;
}

/** In points. Body text and subheadings are smaller. */
export const TITLE_SIZE_MIN = 18;
/** Strips and tiles are joined on a grid with this many cells along each side of the page. */
const GRID_SIDE = 96;
/** An icon or a bullet is smaller. */
const REGION_SHARE_MIN = 0.002;
/** Limits the time for one page. The largest are kept. */
export const REGIONS_MAX = 128;
/** A picture of this share of the page is also a region of its own, since it may lie on a background. */
const SINGLE_PICTURE_SHARE_MIN = 0.03;
/** A picture with a shadow, or in layers, is one region. */
const SAME_REGION_OVERLAP_MIN = 0.9;
// Where headers, footers and the line of a fax machine are, as shares of the page.
const MARGIN_SHARE_VERTICAL = 0.1;
const MARGIN_SHARE_HORIZONTAL = 0.07;
/** Where stationery has its logo and addresses, as shares of the page. */
const STATIONERY = { headerEnd: 0.18, footerStart: 0.85, sidebarStart: 0.7 };
const SHEET_RATIO_MIN = 1.2;
const SHEET_RATIO_MAX = 1.7;
/** The sine of twice the angle, so about six degrees from either axis. */
const SLANT_MAX = 0.2;

interface PlacedRun {
  readonly run: TextRun;
  readonly box: Box;
}

export function findRegions(
  pictures: readonly Box[],
  runs: readonly TextRun[],
  page: Box,
  pageMatrix: Matrix,
): Region[] {
  const boxes = findRegionBoxes(pictures, page);
  if (boxes.length === 0) return [];
  const placed = runs.map((run) => ({ run, box: placeRun(run, pageMatrix) }));
  return boxes.map((box) => describeRegion(box, placed, page));
}

/** From the largest to the smallest. */
function findRegionBoxes(pictures: readonly Box[], page: Box): Box[] {
  const toShare = (box: Box): number => area(box) / area(page);
  const singles = pictures.filter((box) => toShare(box) >= SINGLE_PICTURE_SHARE_MIN);
  const boxes: Box[] = [];
  for (const box of [...singles, ...joinPictures(pictures, page)].sort((a, b) => area(b) - area(a))) {
    if (boxes.length === REGIONS_MAX || toShare(box) < REGION_SHARE_MIN) break;
    if (!boxes.some((larger) => area(intersect(larger, box)) >= SAME_REGION_OVERLAP_MIN * area(larger)))
      boxes.push(box);
  }
  return boxes;
}

function describeRegion(box: Box, placed: readonly PlacedRun[], page: Box): Region {
  const body = findBody(page);
  const over = placed.filter((text) => isMostlyIn(text.box, box));
  const counted = over.filter((text) => text.run.size >= TITLE_SIZE_MIN || isMostlyIn(text.box, body));
  const texts = counted.map(({ run }) => run.text);
  const distinct = [...new Set(texts.filter(isPhrase)), ...texts.filter((text) => !isPhrase(text))];
  // The box around slanted text is mostly empty.
  const level = over.filter(({ run }) => Math.abs(Math.sin(2 * run.angle)) < SLANT_MAX);
  const ratio = (box.bottom - box.top) / (box.right - box.left);
  return {
    box,
    share: area(box) / area(page),
    isAtEdge:
      box.bottom < STATIONERY.headerEnd * page.bottom ||
      box.top > STATIONERY.footerStart * page.bottom ||
      box.left > STATIONERY.sidebarStart * page.right,
    isSheet: ratio > SHEET_RATIO_MIN && ratio < SHEET_RATIO_MAX,
    textShare: level.reduce((sum, text) => sum + area(text.box), 0) / area(box),
    characters: distinct.join('').replace(/\s+/g, '').length,
  };
}

/** The page without its margins. */
const findBody = (page: Box): Box => ({
  left: page.right * MARGIN_SHARE_HORIZONTAL,
  top: page.bottom * MARGIN_SHARE_VERTICAL,
  right: page.right * (1 - MARGIN_SHARE_HORIZONTAL),
  bottom: page.bottom * (1 - MARGIN_SHARE_VERTICAL),
});

/** Without white space, and without headers and footers. */
export function countBodyCharacters(runs: readonly TextRun[], page: Box, pageMatrix: Matrix): number {
  const body = findBody(page);
  return runs
    .filter((run) => isMostlyIn(placeRun(run, pageMatrix), body))
    .reduce((sum, { text }) => sum + text.replace(/\s+/g, '').length, 0);
}

/** The regions of the pictures that `findRegions` takes for a part of whatever they touch, such as a background. */
export function findSmallRegions(
  pictures: readonly Box[],
  runs: readonly TextRun[],
  page: Box,
  pageMatrix: Matrix,
): Region[] {
  const small = pictures.filter((box) => area(box) < SINGLE_PICTURE_SHARE_MIN * area(page));
  return small.length === pictures.length ? [] : findRegions(small, runs, page, pageMatrix);
}

const isPhrase = (text: string): boolean => text.length > 3;
export const isMostlyIn = (inner: Box, outer: Box): boolean =>
  area(intersect(inner, outer)) > area(inner) / 2;

function placeRun({ x, y, angle, width, size }: TextRun, pageMatrix: Matrix): Box {
  const cos = Math.cos(angle);
  const sin = Math.sin(angle);
  return transformBox(multiply(pageMatrix, [cos, sin, -sin, cos, x, y]), [0, -size / 4, width, size * 0.85]);
}

/** Returns the box around each group of pictures that touch. */
function joinPictures(pictures: readonly Box[], page: Box): Box[] {
  if (pictures.length === 0) return [];
  const toColumn = (x: number): number => Math.round((x / page.right) * GRID_SIDE);
  const toRow = (y: number): number => Math.round((y / page.bottom) * GRID_SIDE);
  // An empty cell at the end of each row keeps it apart from the next.
  const stride = GRID_SIDE + 1;
  const grid = new Array<Box | null>(stride * GRID_SIDE).fill(null);
  for (const box of pictures.filter((picture) => area(picture) > 0))
    for (let row = toRow(box.top); row < toRow(box.bottom); row += 1)
      grid.fill(box, row * stride + toColumn(box.left), row * stride + toColumn(box.right));
  const groups: Box[] = [];
  for (const [start, first] of grid.entries()) {
    if (!first) continue;
    let group = first;
    const cells = [start];
    let covered = 0;
    for (const cell of cells) {
      const box = grid[cell];
      if (!box) continue;
      grid[cell] = null;
      covered += area(page) / GRID_SIDE ** 2;
      group = {
        left: Math.min(group.left, box.left),
        top: Math.min(group.top, box.top),
        right: Math.max(group.right, box.right),
        bottom: Math.max(group.bottom, box.bottom),
      };
      cells.push(cell - 1, cell + 1, cell - stride, cell + stride);
    }
    // Skips a frame or a shadow, which covers little of the box around it.
    if (covered >= area(group) / 2) groups.push(group);
  }
  return groups;
}
