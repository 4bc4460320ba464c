/** Decides whether a picture makes a message unreadable, wherever it is (ADR 0032). Pure. */
import type { PicturePlacement } from '#node/formats/documents/reader-context.ts';
import type { Dimensions } from '#node/formats/pictures/dimensions.ts';
import { isLogoSized, isSmallLogoSized } from '#node/formats/pictures/size-classes.ts';
import type { PictureReading } from './port.ts';

/** A portrait in a signature. */
const THUMBNAIL_PIXELS_MAX = 200 * 200;
/** A certification badge, whose rim has print that nobody can read. */
const BADGE_SIDE_MAX = 128;
/** The letters that may stay unread. */
export const UNREAD_LETTERS_MAX = {
  /** A name in a decorative typeface. */
  logoAfterOcr: 12,
  /** A name and a slogan. */
  logo: 40,
  /** The labels of a chart. */
  illustration: 120,
};

/** `reading` is null if the picture cannot be decoded. */
export function isPictureReadable(
  placement: PicturePlacement,
  size: Dimensions | null,
  reading: PictureReading | null,
): boolean {
  if (placement === 'page') return false;
  if (placement === 'figure') return reading !== null;
  if (placement === 'illustration') {
    // Without dimensions it is a drawing, as the reader has checked.
    return reading === null ? size === null || isSmallLogoSized(size) : isIllustrationReadable(reading);
  }
  if (size === null || reading === null) return false;
  const { isPhoto, isAnimated, letters, recognised } = reading;
  const isInline = placement === 'inline';
  if (isPhoto && !(isInline && size.width * size.height <= THUMBNAIL_PIXELS_MAX)) return false;
  const isLogo = isInline && isLogoSized(size);
  if (recognised === undefined) return isLogo && letters <= UNREAD_LETTERS_MAX.logo;
  const isBadge = isInline && Math.max(size.width, size.height) <= BADGE_SIDE_MAX;
  const unreadMax = isBadge ? UNREAD_LETTERS_MAX.logo : UNREAD_LETTERS_MAX.logoAfterOcr;
  const isReadWell = recognised.doubtfulLetters <= unreadMax && !recognised.hasDoubtfulNumber;
  return isReadWell && (isLogo || !isAnimated);
}

function isIllustrationReadable({ letters, recognised }: PictureReading): boolean {
  const unread = recognised?.doubtfulLetters ?? letters;
  return unread <= Math.max(UNREAD_LETTERS_MAX.illustration, letters / 2);
}
