/** Lists the pictures of a PDF page that are classified one by one, before any of them is decoded. */
import { area, type Box, type Drawing, type Matrix } from './pdf-drawing.ts';
import { PAGE_SIZED_MIN, type PicturePlace, type ReadingMode } from './pdf-picture-kinds.ts';
import { findRegions, findSmallRegions, REGIONS_MAX, type Region } from './pdf-regions.ts';
import type { TextRun } from './pdf-runs.ts';
import { SCAN_CHARACTERS } from './reader-context.ts';

export interface Picture extends Region, PicturePlace {
  /** It consists of small pictures, which a larger region may include. */
  readonly isDetail: boolean;
}

export interface PagePictures {
  /** The background, if there is one, then the regions from the largest to the smallest, then the details. */
  readonly pictures: readonly Picture[];
  /** What is left out when the background is measured. */
  readonly foreground: readonly Box[];
  /** The largest picture that may be decoded on this page. */
  readonly pixelsMax: number;
  /** False if the page may have further figures. */
  readonly isComplete: boolean;
}

/** With text on this share of it, a picture lies under a body of text. A stamp or a title covers less. */
const BODY_TEXT_MIN = 0.12;
/** As a share of the page. A smaller picture is an icon or a signature. */
const LARGE_PICTURE_MIN = 0.02;
/** After this many larger pictures, one at the edge belongs to a grid, and is not a logo. */
const LOGO_RANK_MAX = 16;
/** In points. */
const STRIP_WIDTH_MIN = 100;
const STRIP_RATIO_MIN = 4;
/** A4 at 600 dpi. PDF.js decodes all the pictures of a page at once, so the large ones share this. */
const PAGE_PIXELS_MAX = 36_000_000;
/** Enough for a thumbnail, however many a page has. */
const PICTURE_PIXELS_MIN = 1_000_000;

export const isUnderText = ({ characters, textShare }: Region): boolean =>
  characters >= SCAN_CHARACTERS && textShare >= BODY_TEXT_MIN;

const isPageSized = ({ share }: Region): boolean => share >= PAGE_SIZED_MIN;

/** It has the shape of a row or a heading that was cut from a screen. */
const isStrip = ({ box }: Region): boolean =>
  box.right - box.left >= Math.max(STRIP_WIDTH_MIN, STRIP_RATIO_MIN * (box.bottom - box.top));

/** It is stationery, a watermark or a scan. Only its pixels show which. */
const mayBeBackground = (region: Region): boolean =>
  isPageSized(region) &&
  region.characters > 0 &&
  (region.characters >= SCAN_CHARACTERS || region.textShare >= BODY_TEXT_MIN);

export function listPagePictures(
  drawing: Drawing,
  runs: readonly TextRun[],
  page: Box,
  pageMatrix: Matrix,
  mode: ReadingMode,
  isFirstPage: boolean,
): PagePictures {
  const boxes = drawing.skipped;
  const regions = withoutTextLayer(findRegions(boxes, runs, page, pageMatrix), drawing);
  const details = findSmallRegions(boxes, runs, page, pageMatrix);
  const background = regions.find(mayBeBackground);
  const isTiled = background !== undefined && boxes.every((box) => area(box) < PAGE_SIZED_MIN * area(page));
  const isPartOfBackground = (region: Region): boolean =>
    region === background
      ? region.characters >= SCAN_CHARACTERS
      : isUnderText(region) && (isPageSized(region) || isTiled);
  const ownRegions = regions.filter((region) => !isPartOfBackground(region));
  const ownDetails = details.filter((detail) => !isPageSized(detail) && !isPartOfBackground(detail));
  const foreground =
    mode === 'with-ocr'
      ? [...ownRegions, ...ownDetails]
      : ownRegions.filter((region) => standsOut(region, regions.indexOf(region), mode, isFirstPage));
  const largePictures = boxes.filter((box) => area(box) >= LARGE_PICTURE_MIN * area(page)).length;
  return {
    pictures: [
      ...(background ? [{ ...background, isBackground: true, isDetail: false }] : []),
      ...ownRegions.map((region) => ({ ...region, isBackground: false, isDetail: false })),
      ...ownDetails.map((detail) => ({ ...detail, isBackground: false, isDetail: true })),
    ],
    foreground: isTiled ? [] : foreground.filter((region) => region !== background).map(({ box }) => box),
    // A power of two, since the file is opened once for each limit.
    pixelsMax: Math.max(PICTURE_PIXELS_MIN, PAGE_PIXELS_MAX / 2 ** Math.ceil(Math.log2(largePictures || 1))),
    isComplete: regions.length + details.length < REGIONS_MAX,
  };
}

/** Without OCR, nothing reads a figure. Unless it is a logo, its print therefore counts towards the background. */
function standsOut(region: Region, rank: number, mode: ReadingMode, isFirstPage: boolean): boolean {
  // After the first page, a strip at the edge is stationery.
  const isOwnStrip = isStrip(region) && rank < LOGO_RANK_MAX && (isFirstPage || !region.isAtEdge);
  if (region.share < LARGE_PICTURE_MIN && !isOwnStrip) return false;
  if (isUnderText(region)) return !region.isAtEdge && mode !== 'preview';
  return !region.isAtEdge || rank < LOGO_RANK_MAX;
}

/**
 * The text layer of a scan is a scanner's guess, which may have misread or skipped anything. It is searched, but does not make
 * its picture a background. Text under a picture may also be under a transparent watermark, so only the pixels decide there.
 */
function withoutTextLayer(
  regions: Region[],
  { visibleGlyphs, invisibleGlyphs, coveredGlyphs }: Drawing,
): Region[] {
  const isInvisible = invisibleGlyphs > visibleGlyphs;
  if (isInvisible && invisibleGlyphs >= SCAN_CHARACTERS)
    return regions.map((region) => ({ ...region, textShare: 0, characters: 0 }));
  const isCovered = 2 * coveredGlyphs > visibleGlyphs;
  return isInvisible || isCovered ? regions.map((region) => ({ ...region, textShare: 0 })) : regions;
}
