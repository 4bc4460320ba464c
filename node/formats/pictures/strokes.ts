/** Finds the upright strokes in a picture, and joins those of about one height that stand side by side into chains. */
import type { GreyPicture } from './grey-picture.ts';

/** In pixels. `right` and `bottom` are exclusive. */
export interface Box {
  left: number;
  top: number;
  right: number;
  bottom: number;
}

/** The least difference in shade across the side of a stroke. Noise and JPEG artefacts stay below it. */
const EDGE_CONTRAST_MIN = 28;
/** Next to strong edges, JPEG ringing reaches this share of their contrast. */
const RINGING_SHARE = 0.25;
const TILE = 16;
export const HEIGHT_MIN = 3;
/** Neighbours in a phrase differ in height by at most this factor. */
const HEIGHT_RATIO_MAX = 2.6;
/** The widest gap in a phrase, in heights. */
const GAP_MAX = 1.2;
/** The share of its line's height from which a stroke counts as full-size. */
const FULL_SIZE_SHARE = 0.7;
const RECENT_CHAINS_MAX = 3;

const RISING = 1;
const FALLING = 2;
const TRACED = 4;

/** Marks where the shade changes from left to right. Horizontal rules leave no mark, and vertical ones are removed. */
export function markEdges({ width, height, pixels }: GreyPicture): Uint8Array {
  const columns = Math.ceil(width / TILE);
  const peaks = new Uint8Array(columns * Math.ceil(height / TILE));
  for (let y = 0; y < height; y += 1) {
    const tileRow = Math.floor(y / TILE) * columns;
    for (let x = 1, offset = y * width + 1; x < width - 1; x += 1, offset += 1) {
      const tile = tileRow + Math.floor(x / TILE);
      peaks[tile] = Math.max(peaks[tile]!, Math.abs(pixels[offset + 1]! - pixels[offset - 1]!));
    }
  }
  const edges = new Uint8Array(pixels.length);
  for (let y = 0; y < height; y += 1) {
    const tileRow = Math.floor(y / TILE) * columns;
    for (let x = 1, offset = y * width + 1; x < width - 1; x += 1, offset += 1) {
      const change = pixels[offset + 1]! - pixels[offset - 1]!;
      if (Math.abs(change) < EDGE_CONTRAST_MIN) continue;
      if (Math.abs(change) >= peaks[tileRow + Math.floor(x / TILE)]! * RINGING_SHARE)
        edges[offset] = change > 0 ? RISING : FALLING;
    }
  }
  return edges;
}

/** The boxes of connected edges of one direction. Each is one side of a stroke. Marks the edges as `TRACED`. */
export function traceStrokes(edges: Uint8Array, width: number): Box[] {
  const strokes: Box[] = [];
  const steps = [-width - 1, -width, -width + 1, -1, 1, width - 1, width, width + 1];
  const stack: number[] = [];
  for (let start = 0; start < edges.length; start += 1) {
    const direction = edges[start]!;
    if (direction === 0 || direction & TRACED) continue;
    const box = { left: width, top: Math.floor(start / width), right: 0, bottom: 0 };
    edges[start] = direction | TRACED;
    for (let offset: number | undefined = start; offset !== undefined; offset = stack.pop()) {
      const y = Math.floor(offset / width);
      box.left = Math.min(box.left, offset - y * width);
      box.right = Math.max(box.right, offset - y * width + 1);
      box.bottom = Math.max(box.bottom, y + 1);
      for (const step of steps) {
        if (edges[offset + step] !== direction) continue;
        edges[offset + step] = direction | TRACED;
        stack.push(offset + step);
      }
    }
    if (box.bottom - box.top >= HEIGHT_MIN) strokes.push(box);
  }
  return strokes;
}

export interface Chain extends Box {
  readonly strokes: Box[];
  /** The rows of the last full-size stroke, so that a chain can follow a slanted line. */
  lineTop: number;
  lineBottom: number;
}

/** Sweeps from left to right. Each row remembers the last chains that crossed it. */
export function joinStrokes(strokes: Box[], pictureHeight: number): Chain[] {
  const chains: Chain[] = [];
  const recent = Array.from({ length: pictureHeight }, (): Chain[] => []);
  for (const stroke of strokes.sort((a, b) => a.left - b.left)) {
    const { top, bottom } = stroke;
    let chain = recent[(top + bottom) >> 1]!.findLast((candidate) => continues(candidate, stroke));
    if (chain === undefined) {
      chain = { ...stroke, strokes: [], lineTop: top, lineBottom: bottom };
      chains.push(chain);
    }
    chain.strokes.push(stroke);
    chain.top = Math.min(chain.top, top);
    chain.bottom = Math.max(chain.bottom, bottom);
    chain.right = Math.max(chain.right, stroke.right);
    if (bottom - top >= FULL_SIZE_SHARE * (chain.lineBottom - chain.lineTop)) {
      chain.lineTop = top;
      chain.lineBottom = bottom;
    }
    for (let y = top; y < bottom; y += 1) {
      const row = recent[y]!;
      if (!row.includes(chain) && row.push(chain) > RECENT_CHAINS_MAX) row.shift();
    }
  }
  return chains.filter((chain) => chain.strokes.length >= 2);
}

function continues(chain: Chain, stroke: Box): boolean {
  const lineHeight = chain.lineBottom - chain.lineTop;
  const height = stroke.bottom - stroke.top;
  const overlap = Math.min(chain.lineBottom, stroke.bottom) - Math.max(chain.lineTop, stroke.top);
  // Fragments, such as the end of a bar, belong to the letters around them, but not to a rule.
  const isFragment =
    chain.strokes.length > 2 && stroke.left <= chain.right + lineHeight / 2 && height * 8 > lineHeight;
  return (
    overlap * 2 >= Math.min(lineHeight, height) &&
    height <= lineHeight * HEIGHT_RATIO_MAX &&
    (isFragment || lineHeight <= height * HEIGHT_RATIO_MAX) &&
    stroke.left - chain.right <= GAP_MAX * Math.max(lineHeight, height)
  );
}
