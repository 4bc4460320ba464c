/** Paints the decoded pictures in a part of a PDF page into one grey picture, which joins strips, tiles and layers. */
import { hash } from 'node:crypto';
import type { PDFPageProxy } from 'unpdf/pdfjs';
import {
  area,
  type Box,
  type Drawing,
  intersect,
  type Matrix,
  multiply,
  type PaintedPicture,
} from './pdf-drawing.ts';

export interface Raster {
  readonly width: number;
  readonly height: number;
  /** Pixels per point. */
  readonly scale: number;
  /** A byte per pixel, row by row. Black is 0. */
  readonly pixels: Uint8Array;
}

interface DecodedPicture {
  readonly width: number;
  readonly height: number;
  /** `ImageKind` of PDF.js. A stencil has none. */
  readonly kind?: number;
  readonly data: Uint8Array;
}

const RGB_KIND = 2;
const RGBA_KIND = 3;
/** About A4 at 250 dpi. */
const RASTER_PIXELS_MAX = 6_000_000;
/** A brochure's photos must fit into the limits for one file. A capture of an ultrasound screen is within this size. */
const PHOTO_PIXELS_MAX = 2_100_000;
/** Limits the time for pictures that lie on top of each other. */
const LAYERS_MAX = 12;

/** Saves hashing the pixels again where PDF.js keeps them for several pages. */
const digests = new WeakMap<Uint8Array, string>();

/** Returns null if a part of the box could not be decoded. */
export async function paintRaster(page: PDFPageProxy, drawing: Drawing, box: Box): Promise<Raster | null> {
  const sumAreas = (boxes: readonly Box[]): number =>
    boxes.reduce((sum, other) => sum + area(intersect(other, box)), 0);
  const painted = drawing.painted.filter((picture) => overlaps(picture.box, box));
  if (sumAreas(drawing.skipped) > area(box) / 10) return null;
  if (sumAreas(painted.map((picture) => picture.box)) > LAYERS_MAX * area(box)) return null;
  const layers: [PaintedPicture, DecodedPicture][] = [];
  let nativeScale = 0;
  for (const picture of painted) {
    const decoded = await resolvePicture(page, picture.source);
    if (!decoded?.data) return null;
    const [a, b, c, d] = picture.matrix;
    nativeScale = Math.max(nativeScale, decoded.width / Math.hypot(a, b), decoded.height / Math.hypot(c, d));
    layers.push([picture, decoded]);
  }
  const scale = Math.min(nativeScale, Math.sqrt(RASTER_PIXELS_MAX / area(box)));
  const width = Math.max(1, Math.round((box.right - box.left) * scale));
  const height = Math.max(1, Math.round((box.bottom - box.top) * scale));
  const raster = { width, height, scale, pixels: new Uint8Array(width * height).fill(255) };
  for (const [picture, decoded] of layers) paintLayer(raster, box, picture, decoded);
  return raster;
}

/** Equal only if the same pixels are painted into the same box in the same way, so that `paintRaster` has the same result. */
export async function identifyRaster(page: PDFPageProxy, drawing: Drawing, box: Box): Promise<string> {
  const painted = drawing.painted.filter((picture) => overlaps(picture.box, box));
  const layers = await Promise.all(
    painted.map(async ({ source, ...placement }) => ({
      ...placement,
      pixels: identifyPixels(await resolvePicture(page, source)),
    })),
  );
  const skipped = drawing.skipped.filter((other) => overlaps(other, box));
  return hash('sha256', JSON.stringify({ box, layers, skipped }));
}

function identifyPixels(decoded: DecodedPicture | null): string | null {
  if (!decoded?.data) return null;
  const { width, height, kind, data } = decoded;
  const digest = digests.get(data) ?? hash('sha256', data);
  digests.set(data, digest);
  return [width, height, kind, digest].join();
}

const overlaps = (a: Box, b: Box): boolean => area(intersect(a, b)) > 0;

/** Keeps every second pixel in each direction if it is large. */
export function shrinkPhoto(raster: Raster): Raster {
  if (raster.pixels.length <= PHOTO_PIXELS_MAX) return raster;
  const width = Math.ceil(raster.width / 2);
  const height = Math.ceil(raster.height / 2);
  const pixels = new Uint8Array(width * height);
  for (let y = 0; y < height; y += 1)
    for (let x = 0; x < width; x += 1) pixels[y * width + x] = raster.pixels[2 * (y * raster.width + x)]!;
  return { width, height, scale: raster.scale / 2, pixels };
}

/** As a binary PGM file. */
export const encodeRaster = ({ width, height, pixels }: Raster): Buffer =>
  Buffer.concat([Buffer.from(`P5\n${width} ${height}\n255\n`), pixels]);

function resolvePicture(page: PDFPageProxy, source: unknown): Promise<DecodedPicture | null> {
  if (typeof source !== 'string') return Promise.resolve(source as DecodedPicture);
  // Pictures that several pages share have this prefix.
  const objects = source.startsWith('g_') ? page.commonObjs : page.objs;
  return new Promise((resolve) => objects.get(source, resolve));
}

function invert([a, b, c, d, e, f]: Matrix): Matrix {
  const determinant = a * d - b * c;
  return multiply(
    [d / determinant, -b / determinant, -c / determinant, a / determinant, 0, 0],
    [1, 0, 0, 1, -e, -f],
  );
}

function paintLayer(raster: Raster, box: Box, picture: PaintedPicture, decoded: DecodedPicture): void {
  const { scale, pixels } = raster;
  const { width, height, kind, data } = decoded;
  const toPage: Matrix = [1 / scale, 0, 0, 1 / scale, box.left + 0.5 / scale, box.top + 0.5 / scale];
  const [a, b, c, d, e, f] = multiply(
    [width, 0, 0, -height, 0, height],
    multiply(invert(picture.matrix), toPage),
  );
  const visible = intersect(picture.box, box);
  const left = Math.round((visible.left - box.left) * scale);
  const right = Math.min(raster.width, Math.round((visible.right - box.left) * scale));
  const bottom = Math.min(raster.height, Math.round((visible.bottom - box.top) * scale));
  const bytesPerPixel = kind === RGBA_KIND ? 4 : 3;
  const bytesPerBitRow = (width + 7) >> 3;
  for (let y = Math.round((visible.top - box.top) * scale); y < bottom; y += 1) {
    for (let x = left; x < right; x += 1) {
      const column = Math.floor(a * x + c * y + e);
      const row = Math.floor(b * x + d * y + f);
      if (column < 0 || column >= width || row < 0 || row >= height) continue;
      const target = y * raster.width + x;
      if (kind === RGB_KIND || kind === RGBA_KIND) {
        const offset = (row * width + column) * bytesPerPixel;
        const grey = (data[offset]! * 77 + data[offset + 1]! * 150 + data[offset + 2]! * 29) >> 8;
        const alpha = kind === RGBA_KIND ? data[offset + 3]! : 255;
        pixels[target] = (grey * alpha + pixels[target]! * (255 - alpha)) / 255;
      } else if ((data[row * bytesPerBitRow + (column >> 3)]! & (0x80 >> (column & 7))) === 0)
        pixels[target] = 0;
      else if (!picture.isStencil) pixels[target] = 255;
    }
  }
}
