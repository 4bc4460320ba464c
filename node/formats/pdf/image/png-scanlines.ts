/** Turns the compressed data of a PNG (ISO 15948) into samples. */
import type { Buffer } from 'node:buffer';
import { inflateSync } from 'node:zlib';

/** The filter types (§9.2). */
const FILTER_SUB = 1;
const FILTER_UP = 2;
const FILTER_AVERAGE = 3;
const FILTER_PAETH = 4;

export interface PngHeader {
  readonly width: number;
  readonly height: number;
  readonly bits: number;
  readonly channels: number;
  readonly isInterlaced: boolean;
}

interface Pass {
  readonly x: number;
  readonly y: number;
  readonly dx: number;
  readonly dy: number;
  readonly width: number;
  readonly height: number;
}

/** The filtered scanlines, or null if their size does not match the header. */
export function inflateScanlines(data: Buffer, header: PngHeader): Buffer | null {
  const expected = expectedBytes(header);
  try {
    const raw = inflateSync(data, { maxOutputLength: expected });
    return raw.length === expected ? raw : null;
  } catch {
    return null; // Corrupt, or longer than the header declares.
  }
}

function expectedBytes(header: PngHeader): number {
  return interlacePasses(header).reduce(
    (sum, { width, height }) => sum + (width > 0 ? lineBytes(header, width) * height : 0),
    0,
  );
}

/** Includes the filter type byte. */
const lineBytes = ({ bits, channels }: PngHeader, width: number): number =>
  1 + Math.ceil((width * bits * channels) / 8);

/** §8.1: Adam7, or the one pass of an image that is not interlaced. */
function interlacePasses({ width, height, isInterlaced }: PngHeader): Pass[] {
  if (!isInterlaced) return [{ x: 0, y: 0, dx: 1, dy: 1, width, height }];
  const starts = [
    [0, 0, 8, 8],
    [4, 0, 8, 8],
    [0, 4, 4, 8],
    [2, 0, 4, 4],
    [0, 2, 2, 4],
    [1, 0, 2, 2],
    [0, 1, 1, 2],
  ] as const;
  return starts.map(([x, y, dx, dy]) => ({
    x,
    y,
    dx,
    dy,
    width: Math.max(0, Math.ceil((width - x) / dx)),
    height: Math.max(0, Math.ceil((height - y) / dy)),
  }));
}

/**
 * Decodes to one byte per sample, undoing filters (ISO 15948 §9) and interlacing (§8). 16-bit samples keep their upper
 * byte, and samples below 8 bits are not scaled. `raw` must have exactly the length that the header implies.
 */
export function decodeSamples(raw: Buffer, header: PngHeader): Uint8Array {
  const { bits, channels, width } = header;
  const out = new Uint8Array(width * header.height * channels);
  const distance = Math.max(1, (bits * channels) >> 3);
  let offset = 0;
  for (const pass of interlacePasses(header)) {
    if (pass.width === 0) continue;
    const sampleBytes = Math.ceil((pass.width * bits * channels) / 8);
    let previousLine = new Uint8Array(sampleBytes);
    for (let row = 0; row < pass.height; row += 1) {
      const line = Uint8Array.from(raw.subarray(offset + 1, offset + 1 + sampleBytes));
      undoFilter(raw[offset]!, line, previousLine, distance);
      offset += 1 + sampleBytes;
      previousLine = line;
      const start = (pass.y + row * pass.dy) * width + pass.x;
      for (let column = 0; column < pass.width; column += 1) {
        const to = (start + column * pass.dx) * channels;
        for (let c = 0; c < channels; c += 1) out[to + c] = readSample(line, column * channels + c, bits);
      }
    }
  }
  return out;
}

function readSample(line: Uint8Array, index: number, bits: number): number {
  if (bits === 8) return line[index]!;
  if (bits === 16) return line[index * 2]!;
  const bit = index * bits;
  return (line[bit >> 3]! >> (8 - bits - (bit & 7))) & ((1 << bits) - 1);
}

/** Changes `line` in place. `distance` is the number of bytes per pixel. */
function undoFilter(filter: number, line: Uint8Array, previousLine: Uint8Array, distance: number): void {
  for (let i = 0; i < line.length; i += 1) {
    const left = i >= distance ? line[i - distance]! : 0;
    const up = previousLine[i]!;
    let predictor = 0;
    if (filter === FILTER_SUB) predictor = left;
    else if (filter === FILTER_UP) predictor = up;
    else if (filter === FILTER_AVERAGE) predictor = (left + up) >> 1;
    else if (filter === FILTER_PAETH)
      predictor = paeth(left, up, i >= distance ? previousLine[i - distance]! : 0);
    line[i] = (line[i]! + predictor) & 0xff;
  }
}

function paeth(left: number, up: number, corner: number): number {
  const estimate = left + up - corner;
  const toLeft = Math.abs(estimate - left);
  const toUp = Math.abs(estimate - up);
  const toCorner = Math.abs(estimate - corner);
  if (toLeft <= toUp && toLeft <= toCorner) return left;
  return toUp <= toCorner ? up : corner;
}
