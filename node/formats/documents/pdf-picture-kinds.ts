/** The table that classifies a picture in a PDF, by its place on the page and by the print in it (ADR 0032). Pure. */

/**
 * `scan`: a page of its own, which is never cleared. `screenshot`: it shows so much print that it has to be cleared like a picture
 * in any other document. `figure`: a chart, a photo or a logo, which only goes through OCR. `decoration`: nothing reads it.
 */
export type PictureKind = 'scan' | 'screenshot' | 'figure' | 'decoration';

/** What is known of a picture before it is decoded. */
export interface PicturePlace {
  /** The share of the page that it covers. */
  readonly share: number;
  /** It fills the page under a body of text, and is measured without the pictures on it. */
  readonly isBackground: boolean;
  /** It lies where stationery has its logo and addresses. */
  readonly isAtEdge: boolean;
  /** It is shaped like an upright sheet of paper. */
  readonly isSheet: boolean;
  /** The characters over it, except small print in the margins of the page. */
  readonly characters: number;
  /** The share of it that text covers. */
  readonly textShare: number;
}

export interface PicturePixels {
  /** The share of it that shows print. The letterhead of a page-sized picture does not count. */
  readonly print: number;
  /** Even its letterhead shows neither print nor a photo. */
  readonly isBlank: boolean;
}

interface Facts extends PicturePlace, PicturePixels {
  readonly isInReport: boolean;
}

// Shares of the page.
/** A scan that was fitted between the margins still covers this much. */
export const PAGE_SIZED_MIN = 0.7;
/** A scan that was pasted into a letter may be this small. */
const PASTED_MIN = 0.15;
/** A report has figures of that size. There it takes a sheet of this size, or another shape of twice the size. */
const PASTED_MIN_IN_REPORT = 0.25;
/** About two lines of text. */
const TWO_LINES = 0.015;

// Shares of a picture that show print.
/** A short note on a page. It is also all that blur leaves to measure in a photo of a letter. */
export const SOME_PRINT = 0.02;
/** The labels of a chart take up less. */
const LETTER_PRINT = 0.05;
/** About ten lines on a page. A column of names on stationery, or a word as a watermark, takes up less. */
const TEN_LINES = 0.1;
/** Charts and diagrams have less. */
const DENSE_PRINT = 0.25;

const isPageSized = ({ share }: Facts): boolean => share >= PAGE_SIZED_MIN;
const isPasted = ({ share, isInReport, isSheet }: Facts): boolean =>
  share >= (isInReport ? (isSheet ? 1 : 2) * PASTED_MIN_IN_REPORT : PASTED_MIN);
const hasTwoLines = ({ print, share }: Facts): boolean => print * share >= TWO_LINES;
/** A form or a letterhead has print of its own, but less than the text on it. */
const outweighsText = ({ print, textShare }: Facts, printMin: number): boolean =>
  print >= printMin + 2 * textShare;

type Test = (picture: Facts) => boolean;
const any: Test = () => true;

/** The first row that matches decides. A picture that matches none is a figure. */
// biome-ignore format: a table
const TABLE: readonly (readonly [kind: PictureKind, place: Test, pixels: Test])[] = [
  ['scan',       (p) => p.isBackground,                        (p) => p.print >= TEN_LINES || outweighsText(p, SOME_PRINT)],
  ['screenshot', (p) => p.isBackground,                        hasTwoLines],
  ['decoration', (p) => p.isBackground,                        (p) => p.isBlank],
  ['figure',     (p) => p.isBackground,                        any], // Stationery.

  ['scan',       (p) => isPageSized(p) && p.characters === 0,  any],
  ['scan',       isPageSized,                                  (p) => outweighsText(p, SOME_PRINT)],
  ['decoration', isPageSized,                                  any], // A cover or a slide, with its title as text.

  ['scan',       isPasted,                                     (p) => outweighsText(p, p.isSheet ? LETTER_PRINT : DENSE_PRINT)],
  ['figure',     (p) => p.isAtEdge,                            any], // A logo or an address.
  ['screenshot', (p) => p.isInReport && p.share >= TWO_LINES,  (p) => hasTwoLines(p) && p.print >= DENSE_PRINT],
  ['screenshot', (p) => !p.isInReport && isPasted(p),          (p) => p.print >= SOME_PRINT],
  ['screenshot', (p) => !p.isInReport,                         hasTwoLines],
];

/** Passes every test for print. */
const UNKNOWN_PIXELS: PicturePixels = { print: Number.POSITIVE_INFINITY, isBlank: false };

/** Without `pixels`, returns the strictest kind that the place allows. */
export function classifyPicture(
  place: PicturePlace,
  isInReport: boolean,
  pixels: PicturePixels = UNKNOWN_PIXELS,
): PictureKind {
  const facts: Facts = { ...place, ...pixels, isInReport };
  return TABLE.find(([, hasPlace, hasPixels]) => hasPlace(facts) && hasPixels(facts))?.[0] ?? 'figure';
}

export type ReadingMode = 'preview' | 'without-ocr' | 'with-ocr';

/** These kinds must reach the reader context. If such a picture cannot, or is not decoded, the file is unreadable. */
export const KINDS_TO_READ: Readonly<Record<ReadingMode, readonly PictureKind[]>> = {
  preview: ['scan'],
  'without-ocr': ['scan', 'screenshot'],
  'with-ocr': ['scan', 'screenshot', 'figure'],
};
