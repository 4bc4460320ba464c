/** The size at which an `<img>` is drawn. All lengths are in points. */
import type { PdfImage } from '#node/formats/pdf/image/image.ts';
import type { ComputedStyle } from './computed-style.ts';
import { POINTS_PER_PIXEL, parseCssWidth } from './css-values.ts';

interface Size {
  readonly width: number;
  readonly height: number;
}

/** An image that is specified to be smaller is a tracking pixel or a spacer. */
const SPECIFIED_SIZE_MIN = 2.5;
const DRAWN_SIZE_MIN = 0.5;

/** The specified or natural size, scaled to fit the page. Null if the image is too small to see. */
export function imageSize(
  attributes: Readonly<Record<string, string>>,
  style: ComputedStyle,
  image: PdfImage | null,
  available: Size,
): Size | null {
  const em = style.text.sizePt;
  const width = specifiedWidth(attributes.width, style, available);
  const height = specifiedHeight(attributes.height, em);
  if ([width, height].some((length) => length !== null && length < SPECIFIED_SIZE_MIN)) return null;
  if (image === null) return { width: width ?? em, height: height ?? em };
  // A width from CSS overrides both attributes.
  const isHeightIgnored = width !== null && style.width !== null;
  const size = completeSize(image, width, isHeightIgnored ? null : height);
  const scale = Math.min(1, available.width / size.width, available.height / size.height);
  const drawn = { width: size.width * scale, height: size.height * scale };
  return drawn.width < DRAWN_SIZE_MIN || drawn.height < DRAWN_SIZE_MIN ? null : drawn;
}

function specifiedWidth(attribute: string | undefined, style: ComputedStyle, available: Size): number | null {
  const width = style.width ?? (attribute === undefined ? null : parseCssWidth(attribute, style.text.sizePt));
  if (width === null) return null;
  return 'points' in width ? width.points : (width.percent / 100) * available.width;
}

/** A percentage is ignored. */
function specifiedHeight(attribute: string | undefined, em: number): number | null {
  const height = attribute === undefined ? null : parseCssWidth(attribute, em);
  return height !== null && 'points' in height ? height.points : null;
}

/** Takes the lengths that are not specified from the image. */
function completeSize(image: PdfImage, width: number | null, height: number | null): Size {
  const ratio = image.height / image.width;
  if (width !== null) return { width, height: height ?? width * ratio };
  if (height !== null) return { width: height / ratio, height };
  return { width: image.width * POINTS_PER_PIXEL, height: image.height * POINTS_PER_PIXEL };
}
