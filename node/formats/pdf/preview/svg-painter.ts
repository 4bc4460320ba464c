/** Draws a page as SVG, with the same layout and glyphs as the PDF. Text is drawn as outlines, so it cannot inject markup. */

import type { PdfImage } from '#node/formats/pdf/image/image.ts';
import type { PageFormat } from '#node/formats/pdf/layout/page-flow.ts';
import { type Area, Painter, SLANT } from '#node/formats/pdf/layout/painter.ts';
import type { Colour } from '#node/formats/pdf/text/model.ts';
import { effectiveFontSize, type GlyphRun } from '#node/formats/pdf/text/shape-text.ts';

/** The SVG painter never requests PDF fonts or images. */
const NO_RESOURCES = {
  getFont: (): never => {
    throw new Error('a picture has no fonts');
  },
  getImage: (): never => {
    throw new Error('a picture has no images');
  },
};

export class SvgPainter extends Painter {
  readonly #width: number;
  readonly #height: number;
  readonly #logo: string | null;
  /** Outlines by typeface and glyph; each is written once. */
  readonly #outlines = new Map<string, { readonly id: string; readonly path: string }>();
  readonly #elements: string[] = [];

  /** `logo` is the `data:` URL of the page's only image. */
  constructor(page: number, size: PageFormat, logo: string | null) {
    super(page, size.height, NO_RESOURCES);
    this.#width = size.width;
    this.#height = size.height;
    this.#logo = logo;
  }

  svg(): string {
    const outlines = [...this.#outlines.values()].map(({ id, path }) => `<path id="${id}" d="${path}"/>`);
    return (
      `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${formatNumber(this.#width)} ${formatNumber(this.#height)}">` +
      `<defs>${outlines.join('')}</defs><rect width="100%" height="100%" fill="#fff"/>${this.#elements.join('')}</svg>`
    );
  }

  override tagged(_node: unknown, paint: () => void): void {
    paint();
  }

  override artifact(paint: () => void): void {
    paint();
  }

  override scaled(factor: number, x: number, y: number, paint: () => void): void {
    this.#elements.push(
      `<g transform="translate(${formatNumber(x)} ${formatNumber(y)}) scale(${formatNumber(factor)})">`,
    );
    paint();
    this.#elements.push('</g>');
  }

  override rectangle(area: Area, colour: Colour): void {
    this.roundedRectangle(area, 0, colour);
  }

  override roundedRectangle(area: Area, radius: number, colour: Colour): void {
    if (area.width <= 0 || area.height <= 0) return;
    this.#elements.push(
      `<rect ${formatArea(area)} rx="${formatNumber(radius)}" fill="${toHexColour(colour)}"/>`,
    );
  }

  override image(_image: PdfImage, area: Area): void {
    if (this.#logo === null) return;
    this.#elements.push(`<image ${formatArea(area)} href="${this.#logo}"/>`);
  }

  override glyphs({ face, style, shaped }: GlyphRun, x: number, y: number): void {
    const size = effectiveFontSize(style);
    const scale = size / face.unitsPerEm;
    const slant = face.isSlanted ? SLANT : 0;
    const baseline = y - style.rise * style.sizePt;
    // In outlines the y axis points up.
    const transform = `matrix(${scale} 0 ${slant * scale} ${-scale} ${formatNumber(x)} ${formatNumber(baseline)})`;
    this.#elements.push(`<g transform="${transform}" fill="${toHexColour(style.colour)}">`);
    let pen = 0;
    for (const { id, advance, dx, dy } of shaped.glyphs) {
      const key = `${face.key} ${id}`;
      const outline = this.#outlines.get(key) ?? { id: `g${this.#outlines.size}`, path: face.outline(id) };
      this.#outlines.set(key, outline);
      const position = `x="${Math.round((pen + dx) * face.unitsPerEm)}" y="${Math.round(dy * face.unitsPerEm)}"`;
      if (outline.path !== '') this.#elements.push(`<use href="#${outline.id}" ${position}/>`);
      pen += advance;
    }
    this.#elements.push('</g>');
  }
}

const formatNumber = (value: number): string => String(Math.round(value * 100) / 100);

const formatArea = ({ x, y, width, height }: Area): string =>
  `x="${formatNumber(x)}" y="${formatNumber(y)}" width="${formatNumber(width)}" height="${formatNumber(height)}"`;

const toHexColour = (colour: Colour): string =>
  `#${colour
    .map((part) =>
      Math.round(part * 255)
        .toString(16)
        .padStart(2, '0'),
    )
    .join('')}`;
