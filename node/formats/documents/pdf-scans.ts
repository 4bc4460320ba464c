/** Tells the scans in a PDF from its backgrounds and illustrations: by size, by the text over them, and by the print in them. */
import { area, type Box } from './pdf-drawing.ts';
import type { PrintMeasure } from './pdf-print.ts';
import { BACKGROUND_TEXT_MIN, type Region } from './pdf-regions.ts';
import { SCAN_CHARACTERS } from './reader-context.ts';

export interface PageFacts {
  /** The length of its text without white space. */
  readonly characters: number;
  readonly hasTitle: boolean;
  /** From the largest to the smallest. */
  readonly regions: readonly Region[];
  /** For the regions that were decoded. */
  readonly print: Map<Region, PrintMeasure>;
}

/** From this many pages, a document is expected to have figures. */
export const REPORT_PAGES_MIN = 8;
const CAPTION_CHARACTERS_MIN = 15;

/** In points. */
const STRIP_WIDTH_MIN = 100;
const STRIP_RATIO_MIN = 4;

// Shares of the page.
export const PAGE_SIZED_MIN = 0.7;
/** A scan that was pasted into a document may be this small. */
const PASTED_SCAN_MIN = 0.15;
const PASTED_SCAN_MIN_IN_REPORT = 0.25;
/** Beside some text, a smaller picture is a logo or a signature. */
const MAIN_PICTURE_MIN = 0.2;
/** About two lines of text. */
const SCREENSHOT_PRINT_MIN = 0.015;

// Shares of a picture.
const PRINT_MIN = 0.02;
/** For a picture that is not page-sized. The labels of a chart take up less. */
const SHEET_PRINT_MIN = 0.05;
/** About ten lines. A column of names on stationery, or a word as a watermark, takes up less. */
const BACKGROUND_PRINT_MAX = 0.1;
const DENSE_PRINT_MIN = 0.25;

const textShare = ({ box, textBoxes }: Region): number =>
  textBoxes.reduce((sum, text) => sum + area(text), 0) / area(box);

export const isUnderText = (region: Region): boolean =>
  region.characters >= SCAN_CHARACTERS && textShare(region) >= BACKGROUND_TEXT_MIN;

/** Stationery, a watermark or a scan, which only its pixels tell apart. */
export const isBackground = (region: Region): boolean =>
  region.share >= PAGE_SIZED_MIN &&
  !isCertainScan(region) &&
  (region.characters >= SCAN_CHARACTERS || textShare(region) >= BACKGROUND_TEXT_MIN);

/** `print` includes what lies under the text, which may say something else. */
export const isScannedBackground = (region: Region, print: PrintMeasure): boolean =>
  print.share >= Math.min(BACKGROUND_PRINT_MAX, PRINT_MIN + 2 * textShare(region));

/** A background that is no scan may still show a few lines that someone has to read. */
export const hasBodyPrint = (region: Region, print: PrintMeasure): boolean =>
  print.share * region.share >= SCREENSHOT_PRINT_MIN;

export const isCertainScan = ({ share, characters }: Region): boolean =>
  share >= PAGE_SIZED_MIN && characters === 0;

/** Upright, and about as much higher than wide as A4 and US Letter. */
function isSheet({ box }: Region): boolean {
  const ratio = (box.bottom - box.top) / (box.right - box.left);
  return ratio > 1.2 && ratio < 1.7;
}

export function mayBeScan(region: Region, isInReport: boolean): boolean {
  if (region.share >= PAGE_SIZED_MIN) return true;
  if (!isInReport) return region.share >= PASTED_SCAN_MIN;
  return region.share >= (isSheet(region) ? 1 : 2) * PASTED_SCAN_MIN_IN_REPORT;
}

export function isScan(region: Region, page: PageFacts, isInReport: boolean): boolean {
  if (isCertainScan(region)) return true;
  if (!mayBeScan(region, isInReport)) return false;
  const isPageSized = region.share >= PAGE_SIZED_MIN;
  const print = page.print.get(region);
  if (!print) return true; // It could not be decoded, or time ran out.
  const pastedMin = isSheet(region) ? SHEET_PRINT_MIN : DENSE_PRINT_MIN;
  // A letterhead has some print of its own, but less than the letter on it.
  return print.share >= (isPageSized ? PRINT_MIN : pastedMin) + 2 * textShare(region);
}

/** It shows so much print that someone has to read it. Logos, signatures and letterheads do not. */
export function isScreenshot(region: Region, page: PageFacts): boolean {
  const print = page.print.get(region)?.share ?? 0;
  if (region.isAtEdge || region.share >= PAGE_SIZED_MIN) return false;
  // In a photo of a letter, blur hides most of the print from the measurement.
  if (region.share >= PASTED_SCAN_MIN) return print >= PRINT_MIN;
  return print >= SHEET_PRINT_MIN && print * region.share >= SCREENSHOT_PRINT_MIN;
}

/** Whether its place and size allow `isScreenshot`. */
export const mayBeScreenshot = ({ isAtEdge, share }: Region): boolean =>
  !isAtEdge && share >= SCREENSHOT_PRINT_MIN;

/** A report has charts and diagrams with print, so there only a picture that is mostly print counts. */
export const isDensePrint = (region: Region, page: PageFacts): boolean =>
  (page.print.get(region)?.share ?? 0) >= DENSE_PRINT_MIN;

/** It has the shape of a row or a heading that was cut from a screen. */
export const isStrip = ({ box }: Region): boolean =>
  box.right - box.left >= Math.max(STRIP_WIDTH_MIN, STRIP_RATIO_MIN * (box.bottom - box.top));

const hasPrint = (region: Region, page: PageFacts): boolean =>
  (page.print.get(region)?.share ?? 1) >= PRINT_MIN;

/** The edges of a page-sized picture, where stationery has its addresses. */
export function findLetterhead({ box, share }: Region): Box[] {
  if (share < PAGE_SIZED_MIN) return [];
  const width = box.right - box.left;
  const height = box.bottom - box.top;
  return [
    { ...box, bottom: box.top + 0.12 * height },
    { ...box, top: box.bottom - 0.12 * height },
    { ...box, left: box.right - 0.25 * width },
  ];
}

/** Whether pictures are all or most of what the page shows. */
export function isBare({ characters, regions, hasTitle, print }: PageFacts): boolean {
  if (characters === 0 || characters >= SCAN_CHARACTERS) return characters === 0;
  const main = regions.filter(
    (region) => region.characters === 0 || (!hasTitle && print.get(region)?.isPhoto),
  );
  return main.reduce((sum, { share }) => sum + share, 0) >= MAIN_PICTURE_MIN;
}

/** A bare page counts as an illustration if the document has more than this many pages for it. */
export function countPagesNeeded(page: PageFacts, isInReport: boolean, hasOcr: boolean): number {
  if (!isBare(page)) return 0;
  const hasCaption = isInReport && page.characters >= CAPTION_CHARACTERS_MIN;
  const isReadSlide = hasOcr && page.hasTitle && page.regions.every(({ share }) => share < PAGE_SIZED_MIN);
  if (!hasCaption && !isReadSlide && page.regions.some((region) => hasPrint(region, page)))
    return REPORT_PAGES_MIN - 1;
  return page.hasTitle ? 1 : 2;
}
