/** Places strips (horizontal slices of content that cannot be split) on pages. */

import { LENGTH_TOLERANCE, type Sides } from '#node/formats/pdf/text/model.ts';
import type { Painter } from './painter.ts';
import type { Strip } from './strip.ts';

/** In points. */
export interface PageFormat {
  readonly width: number;
  readonly height: number;
  readonly margin: Sides<number>;
}

/** Limits the output of malicious markup. */
export const PAGES_MAX = 1_000;

/** Only an image makes a strip taller than half a page. */
const PICTURE_HEIGHT_RATIO = 0.5;
/** Shrink an image this far rather than move it to the next page and leave the heading alone. */
const PICTURE_SCALE_MIN = 0.55;

export const contentWidth = ({ width, margin }: PageFormat): number => width - margin.left - margin.right;
export const contentHeight = ({ height, margin }: PageFormat): number => height - margin.top - margin.bottom;

export class PageFlow {
  readonly painters: Painter[] = [];
  readonly #format: PageFormat;
  readonly #createPainter: (page: number) => Painter;
  #y = Number.POSITIVE_INFINITY;

  constructor(format: PageFormat, createPainter: (page: number) => Painter) {
    this.#format = format;
    this.#createPainter = createPainter;
  }

  /** The position of the next strip on the current page. */
  get y(): number {
    return this.#y;
  }

  startPage(): Painter {
    this.painters.at(-1)?.compact();
    const painter = this.#createPainter(this.painters.length);
    this.painters.push(painter);
    this.#y = this.#format.margin.top;
    return painter;
  }

  /** Returns false if `pagesMax` was reached and the rest was omitted. */
  place(strips: readonly Strip[], pagesMax = Number.POSITIVE_INFINITY): boolean {
    const { margin } = this.#format;
    const pageHeight = contentHeight(this.#format);
    for (let i = 0; i < strips.length; i += 1) {
      const strip = strips[i]!;
      const limit = margin.top + pageHeight + LENGTH_TOLERANCE;
      const remaining = limit - this.#y;
      const canShrinkToFit =
        strip.height > pageHeight * PICTURE_HEIGHT_RATIO && remaining > strip.height * PICTURE_SCALE_MIN;
      if (strip.isGap && !strip.keepsWithNext && strip.height > remaining) {
        this.#y = limit; // A gap at the end of a page does not start a new one.
        continue;
      }
      if (heightWithFollowing(strips, i, pageHeight) > remaining && !canShrinkToFit) {
        if (this.painters.length >= pagesMax) return false;
        this.startPage();
      }
      if (strip.isGap && this.#y === margin.top) continue;
      const painter = this.painters.at(-1)!;
      const available = margin.top + pageHeight - this.#y;
      const factor = strip.height <= available + 2 * LENGTH_TOLERANCE ? 1 : available / strip.height;
      if (factor === 1) strip.paint(painter, margin.left, this.#y);
      else painter.scaled(factor, margin.left, this.#y, () => strip.paint(painter, 0, 0));
      this.#y += strip.height * factor;
    }
    return true;
  }
}

/** The height of a strip plus those that must stay with it, as far as they fit on one page. */
function heightWithFollowing(strips: readonly Strip[], from: number, pageHeight: number): number {
  let height = Math.min(pageHeight, strips[from]!.height);
  for (let i = from; strips[i]!.keepsWithNext && i + 1 < strips.length; i += 1) {
    const combined = height + strips[i + 1]!.height;
    if (combined > pageHeight / 2) break;
    height = combined;
  }
  return height;
}
