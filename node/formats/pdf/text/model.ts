/**
 * The document model before layout: vertically stacked blocks, and inlines within paragraphs.
 *
 * HTML, plain text, the heading and the templates are all converted to it. Lengths are in points (1/72 inch).
 */
import type { PdfImage } from '#node/formats/pdf/image/image.ts';

/** Lengths that differ by less than this count as equal, so that rounding errors do not break a line or a page. */
export const LENGTH_TOLERANCE = 0.01;

/** Red, green, blue from 0 to 1. */
export type Colour = readonly [number, number, number];
export const BLACK: Colour = [0, 0, 0];
export const WHITE: Colour = [1, 1, 1];

export interface TextStyle {
  readonly sizePt: number;
  readonly bold: boolean;
  readonly italic: boolean;
  readonly mono: boolean;
  readonly colour: Colour;
  readonly background: Colour | null;
  readonly underline: boolean;
  readonly strike: boolean;
  /** The baseline shift as a fraction of the font size: positive for superscript, negative for subscript. */
  readonly rise: number;
  /** The URL that the text opens (links.ts). */
  readonly link?: string | undefined;
}

export type Inline =
  | { readonly kind: 'text'; readonly text: string; readonly style: TextStyle }
  | {
      readonly kind: 'image';
      readonly image: PdfImage;
      readonly width: number;
      readonly height: number;
      readonly alt: string;
    };

export type Align = 'start' | 'left' | 'center' | 'right';
export type Direction = 'ltr' | 'rtl' | 'auto';

export interface Paragraph {
  readonly kind: 'paragraph';
  readonly tag: 'P' | 'H1' | 'H2' | 'H3' | 'H4' | 'H5' | 'H6' | 'Caption' | 'Code' | 'Lbl' | 'LBody';
  readonly inlines: readonly Inline[];
  readonly align: Align;
  readonly direction: Direction;
  /** A multiple of the largest font size in the line. */
  readonly lineHeight: number;
}

export interface Edge {
  readonly width: number;
  readonly colour: Colour;
}

export interface Sides<T> {
  readonly top: T;
  readonly right: T;
  readonly bottom: T;
  readonly left: T;
}

export type Width = { readonly points: number } | { readonly percent: number } | null;

export interface BoxStyle {
  readonly margin: Sides<number>;
  readonly padding: Sides<number>;
  readonly border: Sides<Edge | null>;
  readonly background: Colour | null;
  readonly width: Width;
  /** Its alignment when it is narrower than its container. */
  readonly placement: 'left' | 'center' | 'right';
}

export interface Box {
  readonly kind: 'box';
  /** Null if it has no structural meaning. */
  readonly tag: 'Div' | 'BlockQuote' | 'Sect' | 'Aside' | null;
  readonly style: BoxStyle;
  readonly children: readonly Block[];
}

export interface List {
  readonly kind: 'list';
  readonly indent: number;
  readonly items: readonly { readonly marker: Paragraph; readonly children: readonly Block[] }[];
  readonly direction: Direction;
}

export interface Cell {
  readonly children: readonly Block[];
  readonly style: BoxStyle;
  readonly columns: number;
  readonly rows: number;
  readonly isHeader: boolean;
  readonly align: 'top' | 'middle' | 'bottom';
}

export interface Table {
  readonly kind: 'table';
  /** False for a layout table, which screen readers should not announce as a table. */
  readonly isData: boolean;
  readonly style: BoxStyle;
  readonly rows: readonly { readonly cells: readonly Cell[]; readonly background: Colour | null }[];
  readonly spacing: number;
  readonly direction: Direction;
}

export interface Rule {
  readonly kind: 'rule';
  readonly colour: Colour;
  readonly width: number;
}

/** Vertical space. */
export interface Gap {
  readonly kind: 'gap';
  readonly height: number;
}

export interface Picture {
  readonly kind: 'picture';
  readonly image: PdfImage;
  readonly width: number;
  readonly height: number;
  readonly alt: string;
  /** Its horizontal alignment. */
  readonly placement: 'left' | 'center' | 'right';
}

export type Block = Paragraph | Box | List | Table | Rule | Gap | Picture;

export const allSides = <T>(value: T): Sides<T> => ({
  top: value,
  right: value,
  bottom: value,
  left: value,
});

export const PLAIN_BOX: BoxStyle = {
  margin: allSides(0),
  padding: allSides(0),
  border: allSides<Edge | null>(null),
  background: null,
  width: null,
  placement: 'left',
};

export const gap = (height: number): Block => ({ kind: 'gap', height });
