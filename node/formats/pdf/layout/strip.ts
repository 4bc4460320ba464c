/**
 * Strips: what layout makes of blocks. A page breaks only between two of them.
 */

import type { Block } from '#node/formats/pdf/text/model.ts';
import type { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';
import type { StructureNode } from '#node/formats/pdf/write/structure.ts';
import type { Painter } from './painter.ts';

export interface Strip {
  readonly height: number;
  /** Draws with the top left corner at this place. */
  paint(painter: Painter, x: number, y: number): void;
  /** Stands on the page of the next strip: a heading, the first line of a paragraph. */
  readonly keepsWithNext?: boolean;
  /** Empty room, left out at the top of a page. */
  readonly isGap?: boolean;
}

export const gapStrip = (height: number): Strip => ({ height, isGap: true, paint: () => {} });

/** The strip further right, with `under` drawn below it. */
export function shifted(
  strip: Strip,
  dx: number,
  under: ((painter: Painter, x: number, y: number, height: number) => void) | null,
): Strip {
  return {
    height: strip.height,
    keepsWithNext: strip.keepsWithNext ?? false,
    isGap: under === null && (strip.isGap ?? false),
    paint: (painter, x, y) => {
      under?.(painter, x, y, strip.height);
      strip.paint(painter, x + dx, y);
    },
  };
}

export const heightOf = (strips: readonly Strip[]): number =>
  strips.reduce((sum, { height }) => sum + height, 0);

// What layout needs at every depth; blocks and tables hold each other, so they reach one another through it.

/** The narrowest and the widest useful width. */
export interface Extent {
  readonly min: number;
  readonly max: number;
}

export interface LayoutContext {
  readonly typefaces: TypefaceCache;
  /** The tallest strip a page has room for. */
  readonly pageHeight: number;
  /** Strips of blocks one below the other, tagged below the node. */
  layOut(blocks: readonly Block[], width: number, node: StructureNode): Strip[];
  measure(blocks: readonly Block[]): Extent;
}
