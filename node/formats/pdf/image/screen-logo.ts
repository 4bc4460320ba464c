/** Scales a logo down for pages and emails. The PDF keeps the original, because it may be printed. */
import { hash } from 'node:crypto';
import { decode, encode } from 'jpeg-js';
import { isTransposed } from './exif-orientation.ts';
import type { PdfImage } from './image.ts';
import { decodePngPixels } from './png.ts';
import { readImage } from './read-image.ts';

interface Logo {
  readonly type: 'image/png' | 'image/jpeg';
  readonly base64: string;
}

/** 18 KB, which leaves 50 KB for the rest of a page. */
export const SCREEN_LOGO_CHARS_MAX = 24_000;
/** Three times the size on a page, for phones with dense screens. */
const SIZE_MAX = { width: 660, height: 132 };
/** Pairs of scale and JPEG quality, best first. */
const ATTEMPTS = [
  [1, 90],
  [1, 75],
  [0.67, 85],
  [0.67, 65],
  [0.33, 65],
] as const;
const CACHE_ENTRIES_MAX = 500;

/** By the original's digest. Scaling takes up to a second, and every page and email needs the result. */
const cache = new Map<string, Logo | null>();

/** A small logo is returned unchanged. Returns null for a large one that cannot be decoded. */
export function scaleLogoForScreen(logo: Logo | null): Logo | null {
  if (logo === null || logo.base64.length <= SCREEN_LOGO_CHARS_MAX) return logo;
  const key = hash('sha256', logo.base64);
  if (!cache.has(key)) {
    if (cache.size >= CACHE_ENTRIES_MAX) cache.clear();
    cache.set(key, shrink(Buffer.from(logo.base64, 'base64')));
  }
  return cache.get(key) ?? null;
}

function shrink(octets: Buffer): Logo | null {
  try {
    const image = readImage(octets);
    if (image === null) return null;
    const pixels = octets[0] === 0xff ? decode(octets, { useTArray: true }).data : decodePngPixels(octets);
    const fit = Math.min(1, SIZE_MAX.width / image.width, SIZE_MAX.height / image.height);
    for (const [scale, quality] of ATTEMPTS) {
      const base64 = encode(resample(image, pixels, fit * scale), quality).data.toString('base64');
      if (base64.length <= SCREEN_LOGO_CHARS_MAX) return { type: 'image/jpeg', base64 };
    }
  } catch {
    // The image data is damaged.
  }
  return null;
}

/** Averages the pixels on a white background, which pages and emails put behind a logo anyway. */
function resample(image: PdfImage, pixels: Uint8Array, scale: number) {
  const width = Math.max(1, Math.round(image.width * scale));
  const height = Math.max(1, Math.round(image.height * scale));
  const { orientation } = image;
  const flipsX = [2, 3, 6, 7].includes(orientation);
  const flipsY = [3, 4, 7, 8].includes(orientation);
  const [stepX, stepY] = isTransposed(orientation) ? [image.height, 1] : [1, image.width];
  /** Red, green, blue, and the number of pixels. */
  const sums = new Float32Array(width * height * 4);
  for (let y = 0; y < image.height; y += 1) {
    for (let x = 0; x < image.width; x += 1) {
      const from =
        ((flipsX ? image.width - 1 - x : x) * stepX + (flipsY ? image.height - 1 - y : y) * stepY) * 4;
      const to =
        (Math.floor((y * height) / image.height) * width + Math.floor((x * width) / image.width)) * 4;
      const opacity = pixels[from + 3]! / 255;
      for (let c = 0; c < 3; c += 1) sums[to + c]! += pixels[from + c]! * opacity + 255 * (1 - opacity);
      sums[to + 3]! += 1;
    }
  }
  return { width, height, data: Uint8Array.from(sums, (sum, i) => Math.round(sum / sums[i | 3]!)) };
}
