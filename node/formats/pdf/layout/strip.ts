/** Strips are the horizontal slices that layout produces from blocks. Pages break only between strips. */

import type { Block } from '#node/formats/pdf/text/model.ts';
import type { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';
import type { StructureNode } from '#node/formats/pdf/write/structure.ts';
import type { Painter } from './painter.ts';

export interface Strip {
  readonly height: number;
  /** Draws the strip with its top left corner at `x`, `y`. */
  paint(painter: Painter, x: number, y: number): void;
  /** Stays on the same page as the next strip, as for a heading or a paragraph's first line. */
  readonly keepsWithNext?: boolean;
  /** Empty space, omitted at the top of a page. */
  readonly isGap?: boolean;
}

export const gapStrip = (height: number): Strip => ({ height, isGap: true, paint: () => {} });

/** Moves the strip right, and calls `paintBackground` before drawing it. */
export function shiftStrip(
  strip: Strip,
  dx: number,
  paintBackground: ((painter: Painter, x: number, y: number, height: number) => void) | null,
): Strip {
  return {
    height: strip.height,
    keepsWithNext: strip.keepsWithNext ?? false,
    isGap: paintBackground === null && (strip.isGap ?? false),
    paint: (painter, x, y) => {
      paintBackground?.(painter, x, y, strip.height);
      strip.paint(painter, x + dx, y);
    },
  };
}

export const totalHeight = (strips: readonly Strip[]): number =>
  strips.reduce((sum, { height }) => sum + height, 0);

/** The narrowest and the widest useful width. */
export interface Extent {
  readonly min: number;
  readonly max: number;
}

export interface LayoutContext {
  readonly typefaces: TypefaceCache;
  /** The maximum height of a strip on a page. */
  readonly pageHeight: number;
  /**
   * Lays out blocks vertically, tagged under `node`. Blocks and tables contain each other, so they recurse through this
   * context.
   */
  layOut(blocks: readonly Block[], width: number, node: StructureNode): Strip[];
  measure(blocks: readonly Block[]): Extent;
}
