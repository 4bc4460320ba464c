/**
 * Weighs the bare pages of a PDF, which show pictures or drawings and hardly any text. A report may have a few, as illustrations.
 * A page's weight is the number of pages that the document must exceed to stay readable. Pure.
 */
import type { Drawing } from './pdf-drawing.ts';
import { PAGE_SIZED_MIN, SOME_PRINT } from './pdf-picture-kinds.ts';
import { SCAN_CHARACTERS } from './reader-context.ts';

export interface PageText {
  /** Its length without white space. */
  readonly characters: number;
  readonly hasTitle: boolean;
}

export interface MeasuredRegion {
  /** The share of the page that it covers. */
  readonly share: number;
  /** The characters over it. */
  readonly characters: number;
  /** Undefined if it was not decoded. */
  readonly pixels: { readonly print: number; readonly isPhoto: boolean } | undefined;
}

/** From this many pages, a document is expected to have figures. */
export const REPORT_PAGES_MIN = 8;
/** The weight of a page that may show text which is not extracted. Only a report stays readable with such a page. */
export const UNREAD_PAGE_WEIGHT = REPORT_PAGES_MIN - 1;
/** Shorter text, such as a page number, is not a caption. */
const CAPTION_CHARACTERS_MIN = 15;
/** As a share of the page. Beside some text, a smaller picture is a logo or a signature. */
const MAIN_PICTURE_MIN = 0.2;
/** The numbers that describe paths. A glyph takes about 100, and a logo may take thousands. */
const PATH_NUMBERS_MIN = 1_000;
const PATH_NUMBERS_MIN_WITH_TEXT = 30_000;

export const hasLittleText = ({ characters }: PageText): boolean => characters < SCAN_CHARACTERS;

/** Whether the page may show letters that are drawn as outlines. Counting the text in its body takes time. */
export function mayHaveOutlinedText(
  { characters }: PageText,
  { hasPattern, pathNumbers }: Drawing,
  countBodyCharacters: () => number,
): boolean {
  if (characters === 0) return hasPattern || pathNumbers >= PATH_NUMBERS_MIN;
  return pathNumbers >= PATH_NUMBERS_MIN_WITH_TEXT && countBodyCharacters() < SCAN_CHARACTERS;
}

/** For a page with pictures, none of which is a scan. Returns 0 if it is not bare. */
export function weighPage(
  page: PageText,
  regions: readonly MeasuredRegion[],
  isInReport: boolean,
  hasOcr: boolean,
): number {
  if (!isBare(page, regions)) return 0;
  const hasCaption = isInReport && page.characters >= CAPTION_CHARACTERS_MIN;
  const isReadSlide = hasOcr && page.hasTitle && regions.every(({ share }) => share < PAGE_SIZED_MIN);
  const mayHavePrint = regions.some(({ pixels }) => !pixels || pixels.print >= SOME_PRINT);
  if (mayHavePrint && !hasCaption && !isReadSlide) return UNREAD_PAGE_WEIGHT;
  return page.hasTitle ? 1 : 2;
}

function isBare(page: PageText, regions: readonly MeasuredRegion[]): boolean {
  if (page.characters === 0) return true;
  if (!hasLittleText(page)) return false;
  const main = regions.filter(
    ({ characters, pixels }) => characters === 0 || (!page.hasTitle && (!pixels || pixels.isPhoto)),
  );
  return main.reduce((sum, { share }) => sum + share, 0) >= MAIN_PICTURE_MIN;
}
