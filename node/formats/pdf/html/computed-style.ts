/** An element's style as layout needs it, computed by cascade.ts. */

import { BODY_STYLE, LINE_HEIGHT } from '#node/formats/pdf/layout/styles.ts';
import {
  type Align,
  allSides,
  type BoxStyle,
  type Colour,
  type Direction,
  type Edge,
  type Sides,
  type TextStyle,
  type Width,
} from '#node/formats/pdf/text/model.ts';
import type { SymbolFont } from './symbol-fonts.ts';

export interface ComputedStyle {
  readonly text: TextStyle;
  readonly align: Align;
  readonly direction: Direction;
  readonly lineHeight: number;
  /** `white-space: pre` and similar values. */
  readonly preservesWhitespace: boolean;
  /** `nowrap`: an amount and its currency stay together. */
  readonly isNowrap: boolean;
  readonly symbolFont: SymbolFont | null;
  readonly transform: 'uppercase' | 'lowercase' | 'capitalize' | 'none';
  readonly marker: string;
  /** The effective background colour behind the text. */
  readonly effectiveBackground: Colour;
  readonly isHidden: boolean;
  readonly isTiny: boolean;
  readonly display: 'block' | 'inline' | 'none' | null;
  readonly margin: Sides<number | null>;
  /** Legacy alignment attributes also position tables, not just text. */
  readonly blockAlign: 'left' | 'center' | 'right';
  readonly isCentred: boolean;
  readonly padding: Sides<number | null>;
  readonly border: Sides<Edge | null>;
  readonly background: Colour | null;
  readonly width: Width;
  readonly verticalAlign: string;
  /** `border-collapse: collapse`. */
  readonly collapsesBorders: boolean;
}

/** The initial values of the properties that an element does not inherit from its parent. */
export const NOT_INHERITED = {
  display: null,
  margin: allSides(null),
  isCentred: false,
  padding: allSides(null),
  border: allSides(null),
  background: null,
  width: null,
  verticalAlign: '',
  collapsesBorders: false,
} satisfies Partial<ComputedStyle>;

export const ROOT_STYLE: ComputedStyle = {
  text: BODY_STYLE,
  align: 'start',
  direction: 'auto',
  lineHeight: LINE_HEIGHT,
  preservesWhitespace: false,
  isNowrap: false,
  symbolFont: null,
  transform: 'none',
  marker: 'disc',
  effectiveBackground: [1, 1, 1],
  isHidden: false,
  isTiny: false,
  blockAlign: 'left',
  ...NOT_INHERITED,
};

/** The style of a block's box. The caller handles the top and bottom margins. */
export function toBoxStyle(style: ComputedStyle): BoxStyle {
  return {
    margin: withDefaultSides(style.margin, 0),
    padding: withDefaultSides(style.padding, 0),
    border: style.border,
    background: style.background,
    width: style.width,
    placement: style.isCentred ? 'center' : 'left',
  };
}

/** Fills in the sides that are not specified. */
export const withDefaultSides = (sides: Sides<number | null>, fallback: number): Sides<number> => ({
  top: sides.top ?? fallback,
  right: sides.right ?? fallback,
  bottom: sides.bottom ?? fallback,
  left: sides.left ?? fallback,
});
