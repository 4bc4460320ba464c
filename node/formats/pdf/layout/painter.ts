/** Writes the drawing operators of one page (ISO 32000-2 §8 and §9). Coordinates start at the top left. */
import { Buffer } from 'node:buffer';
import { memoised } from '#domain/kernel/memoised.ts';
import type { Orientation } from '#node/formats/pdf/image/exif-orientation.ts';
import type { PdfImage } from '#node/formats/pdf/image/image.ts';
import type { DocumentFont } from '#node/formats/pdf/text/document-font.ts';
import type { Colour, Edge, Sides, TextStyle } from '#node/formats/pdf/text/model.ts';
import { effectiveFontSize, type GlyphRun } from '#node/formats/pdf/text/shape-text.ts';
import type { Typeface } from '#node/formats/pdf/text/typeface.ts';
import type { StructureNode } from '#node/formats/pdf/write/structure.ts';
import { formatNumber, type PdfRef } from '#node/formats/pdf/write/values.ts';

/** The fonts and images that pages share, with their resource names. */
export interface Resources {
  getFont(face: Typeface): DocumentFont;
  getImage(image: PdfImage): { readonly resource: string; readonly ref: PdfRef };
}

export interface Area {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

interface PageLink {
  readonly node: StructureNode;
  readonly area: Area;
  readonly url: string;
}

/** Limits the output of malicious markup. */
const PAGE_LINKS_MAX = 100;

export const SLANT = 0.2;
/** In font sizes. */
const UNDERLINE_OFFSET = 0.1;
const STRIKE_OFFSET = 0.27;
const DECORATION_THICKNESS = 0.05;
const DECORATION_POINTS_MIN = 0.5;

/** An image is drawn in the unit square (ISO 32000-2 §8.9.5.1). These matrices rotate or mirror that square in place. */
const ORIENTATION_MATRICES: Readonly<
  Record<Orientation, readonly [number, number, number, number, number, number]>
> = {
  1: [1, 0, 0, 1, 0, 0],
  2: [-1, 0, 0, 1, 1, 0],
  3: [-1, 0, 0, -1, 1, 1],
  4: [1, 0, 0, -1, 0, 1],
  5: [0, -1, -1, 0, 1, 1],
  6: [0, -1, 1, 0, 0, 1],
  7: [0, 1, 1, 0, 0, 0],
  8: [0, 1, -1, 0, 1, 0],
};

export class Painter {
  readonly page: number;
  readonly fonts = new Map<string, PdfRef>();
  readonly images = new Map<string, PdfRef>();
  /** For bookmarks, in the order they were drawn. */
  readonly headings: { readonly depth: number; readonly text: string; readonly y: number }[] = [];
  readonly links: PageLink[] = [];
  readonly #resources: Resources;
  readonly #heightPt: number;
  /** The effect of the enclosing calls of `scaled`. */
  #origin = { factor: 1, x: 0, y: 0 };
  #marks = 0;
  #out: string[] = [];
  /** The last text object, and the length of `#out` at its end. */
  #text: { readonly font: DocumentFont; readonly style: TextStyle; end: number } | null = null;

  constructor(page: number, heightPt: number, resources: Resources) {
    this.page = page;
    this.#heightPt = heightPt;
    this.#resources = resources;
  }

  content(): Buffer {
    return Buffer.from(this.#out.join('\n'), 'latin1');
  }

  /** Joins the operators into one string to save memory. Called when only the footer remains to be drawn. */
  compact(): void {
    this.#out = [this.content().toString('latin1')];
    this.#text = null;
  }

  /** What `paint` draws belongs to the node, in reading order. */
  tagged(node: StructureNode, paint: () => void): void {
    const mark = this.#marks++;
    node.kids.push({ page: this.page, mark });
    this.#out.push(`/${node.tag}<</MCID ${mark}>>BDC`);
    paint();
    this.#out.push('EMC');
  }

  /** Marks decoration, which screen readers skip. */
  artifact(paint: () => void): void {
    this.#out.push('/Artifact BMC');
    paint();
    this.#out.push('EMC');
  }

  /** Scales what `paint` draws at the origin and moves it to `x`, `y`. */
  scaled(factor: number, x: number, y: number, paint: () => void): void {
    const offsetY = this.#heightPt * (1 - factor) - y;
    this.#out.push(`q ${formatNumber(factor)} 0 0 ${formatNumbers(factor, x, offsetY)} cm`);
    const outer = this.#origin;
    this.#origin = {
      factor: outer.factor * factor,
      x: outer.x + outer.factor * x,
      y: outer.y + outer.factor * y,
    };
    paint();
    this.#origin = outer;
    this.#out.push('Q');
  }

  /** Makes an area open `url`. The link is tagged below `parent`, unless that is a link itself. */
  link(parent: StructureNode, { x, y, width, height }: Area, url: string): void {
    if (this.links.length >= PAGE_LINKS_MAX || width <= 0 || height <= 0) return;
    const { factor, x: left, y: top } = this.#origin;
    const area = {
      x: left + factor * x,
      y: top + factor * y,
      width: factor * width,
      height: factor * height,
    };
    this.links.push({ node: parent.tag === 'Link' ? parent : parent.add('Link'), area, url });
  }

  rectangle({ x, y, width, height }: Area, colour: Colour): void {
    if (width <= 0 || height <= 0) return;
    this.#out.push(`${rgb(colour)} rg ${formatNumbers(x, this.#heightPt - y - height, width, height)} re f`);
  }

  roundedRectangle({ x, y, width, height }: Area, radius: number, colour: Colour): void {
    const bottom = this.#heightPt - y - height;
    const top = bottom + height;
    const right = x + width;
    const controlOffset = radius * 0.4477; // 1 − 0.5523: the control point of a quarter of a circle.
    const curve = (...coordinates: number[]) => `${formatNumbers(...coordinates)} c`;
    this.#out.push(
      `${rgb(colour)} rg ${formatNumbers(x + radius, bottom)} m ${formatNumbers(right - radius, bottom)} l`,
      curve(right - controlOffset, bottom, right, bottom + controlOffset, right, bottom + radius),
      `${formatNumbers(right, top - radius)} l`,
      curve(right, top - controlOffset, right - controlOffset, top, right - radius, top),
      `${formatNumbers(x + radius, top)} l`,
      curve(x + controlOffset, top, x, top - controlOffset, x, top - radius),
      `${formatNumbers(x, bottom + radius)} l`,
      curve(x, bottom + controlOffset, x + controlOffset, bottom, x + radius, bottom),
      'f',
    );
  }

  border(area: Area, edges: Sides<Edge | null>): void {
    const { top, right, bottom, left } = edges;
    if (top) this.rectangle({ ...area, height: top.width }, top.colour);
    if (bottom)
      this.rectangle(
        { ...area, y: area.y + area.height - bottom.width, height: bottom.width },
        bottom.colour,
      );
    if (left) this.rectangle({ ...area, width: left.width }, left.colour);
    if (right)
      this.rectangle({ ...area, x: area.x + area.width - right.width, width: right.width }, right.colour);
  }

  image(image: PdfImage, { x, y, width, height }: Area): void {
    const { resource, ref } = this.#resources.getImage(image);
    this.images.set(resource, ref);
    const bottom = this.#heightPt - y - height;
    const [a, b, c, d, e, f] = ORIENTATION_MATRICES[image.orientation];
    const matrix = [a * width, b * height, c * width, d * height, x + e * width, bottom + f * height];
    this.#out.push(`q ${formatNumbers(...matrix)} cm /${resource} Do Q`);
  }

  /** Draws a scaled form aligned with the top left of the page, clipped to `window`. */
  form(
    { resource, ref }: { readonly resource: string; readonly ref: PdfRef },
    factor: number,
    formHeight: number,
    window: Area,
  ): void {
    this.images.set(resource, ref);
    const { x, y, width, height } = window;
    const scale = factor.toFixed(6);
    const offsetY = this.#heightPt - formHeight * factor;
    this.#out.push(
      `q ${formatNumbers(x, this.#heightPt - y - height, width, height)} re W n`,
      `${scale} 0 0 ${scale} 0 ${formatNumber(offsetY)} cm /${resource} Do Q`,
    );
  }

  /** The run with its baseline at `y`. Consecutive runs in one style share a text object. */
  glyphs(run: GlyphRun, x: number, y: number): void {
    const { style, face } = run;
    const font = this.#resources.getFont(face);
    const size = effectiveFontSize(style);
    const baseline = this.#heightPt - y + style.rise * style.sizePt;
    const slant = face.isSlanted ? formatNumber(SLANT) : '0';
    if (this.#text?.end === this.#out.length && this.#text.font === font && this.#text.style === style) {
      this.#out.pop(); // Removes its ET operator.
    } else {
      this.fonts.set(font.resource, font.ref);
      this.#out.push(`BT ${rgb(style.colour)} rg /${font.resource} ${formatNumber(size)} Tf`);
      this.#text = { font, style, end: 0 };
    }
    this.#text.end = this.#out.push(
      `1 0 ${slant} 1 ${formatNumbers(x, baseline)} Tm`,
      font.encodeRun(run, size),
      'ET',
    );
  }

  /** Underline and strike through, from `x`. */
  textDecoration({ style, width }: GlyphRun, x: number, y: number): void {
    const height = Math.max(DECORATION_POINTS_MIN, style.sizePt * DECORATION_THICKNESS);
    if (style.underline)
      this.rectangle({ x, y: y + style.sizePt * UNDERLINE_OFFSET, width, height }, style.colour);
    if (style.strike) this.rectangle({ x, y: y - style.sizePt * STRIKE_OFFSET, width, height }, style.colour);
  }
}

const formatNumbers = (...values: number[]): string => values.map(formatNumber).join(' ');

const formattedColours = new WeakMap<Colour, string>();

/** Three decimals, since the two used for lengths cannot represent 255 steps. */
function rgb(colour: Colour): string {
  return memoised(formattedColours, colour, () => colour.map((part) => part.toFixed(3)).join(' '));
}
