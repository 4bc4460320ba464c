/** What a picture can be, going by its dimensions alone. */
import type { Dimensions } from './dimensions.ts';

const ICON_SIDE_MAX = 64;
/** No letter fits into a thinner picture, such as a tracking pixel or a rule. */
const RULE_SIDE_MAX = 4;
/** A little less than A4 at 72 dpi. */
const PAGE = { shortSideMin: 560, longSideMin: 780, bannerRatioMin: 1.85, bannerHeightMax: 1000 };
/** The proportions of US Letter and of the A series. */
const PAPER_RATIOS = [11 / 8.5, Math.SQRT2];
const PAPER_RATIO_TOLERANCE = 0.02;
/** Width to height. */
const UPRIGHT_RATIO_MAX = 0.85;
const LOGO_PIXELS_MAX = 512 * 512;
/** The largest picture that is accepted in a document without being decoded. A screenshot of a few rows is larger. */
export const SMALL_LOGO_PIXELS_MAX = 300 * 100;
/** A screenshot of a single row is wider. */
const SMALL_LOGO_SIDE_MAX = 300;
/** A signature's banner, such as 600 × 200, is often sent at twice its size for high-resolution screens. */
const BANNER = { heightMax: 500, ratioMin: 3, widthMax: 2000 };

export const isIcon = (size: Dimensions | null): boolean =>
  size !== null &&
  (Math.max(size.width, size.height) <= ICON_SIDE_MAX || Math.min(size.width, size.height) <= RULE_SIDE_MAX);

/** It has enough pixels for a page, and is not a banner. */
export function isPageSized(size: Dimensions | null): boolean {
  if (size === null) return false;
  const { width, height } = size;
  const isBanner = width >= height * PAGE.bannerRatioMin && height <= PAGE.bannerHeightMax;
  return (
    !isBanner && Math.min(width, height) >= PAGE.shortSideMin && Math.max(width, height) >= PAGE.longSideMin
  );
}

/** Among the large pictures in a document, scans are upright or have the proportions of paper. */
export function isShapedLikePage(size: Dimensions | null): boolean {
  if (size === null || !isPageSized(size)) return false;
  const ratio = size.width / size.height;
  return (
    ratio < UPRIGHT_RATIO_MAX || PAPER_RATIOS.some((paper) => Math.abs(ratio - paper) < PAPER_RATIO_TOLERANCE)
  );
}

export function isLogoSized({ width, height }: Dimensions): boolean {
  const isBanner =
    height <= BANNER.heightMax && width <= BANNER.widthMax && width >= height * BANNER.ratioMin;
  return isBanner || width * height <= LOGO_PIXELS_MAX;
}

export const isSmallLogoSized = ({ width, height }: Dimensions): boolean =>
  width * height <= SMALL_LOGO_PIXELS_MAX && Math.max(width, height) <= SMALL_LOGO_SIDE_MAX;
