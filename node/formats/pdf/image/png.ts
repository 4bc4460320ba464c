/**
 * Converts a PNG for a PDF (ISO 15948). Opaque data is embedded unchanged; otherwise colour and alpha are separated.
 *
 * An image whose data does not inflate to the size declared in its header is rejected.
 */
import { Buffer } from 'node:buffer';
import { inflateSync } from 'node:zlib';
import { name, type PdfValue } from '#node/formats/pdf/write/values.ts';
import { isDrawable, type PdfImage } from './image.ts';

/** The colour types (§11.2.2). */
const GREY = 0;
const COLOUR = 2;
const PALETTE = 3;
const GREY_WITH_ALPHA = 4;
const COLOUR_WITH_ALPHA = 6;
const CHANNELS: Readonly<Record<number, number>> = {
  [GREY]: 1,
  [COLOUR]: 3,
  [PALETTE]: 1,
  [GREY_WITH_ALPHA]: 2,
  [COLOUR_WITH_ALPHA]: 4,
};
/** The filter types (§9.2). */
const FILTER_SUB = 1;
const FILTER_UP = 2;
const FILTER_AVERAGE = 3;
const FILTER_PAETH = 4;
/** A lower limit for images that must be decoded, which takes up to five bytes per pixel. */
const UNPACKED_PIXELS_MAX = 8_000_000;

interface PngChunks {
  readonly header: PngHeader;
  readonly type: number;
  readonly palette: Buffer | null;
  readonly transparency: Buffer | null;
  readonly data: Buffer;
}

const hasAlphaChannel = (type: number): boolean => type === GREY_WITH_ALPHA || type === COLOUR_WITH_ALPHA;

/** Returns null for a malformed or truncated PNG. */
export function readPng(octets: Buffer): PdfImage | null {
  const chunks = readChunks(octets);
  if (chunks === null) return null;
  const { header, type, palette, transparency } = chunks;
  if (!isDrawable(header.width, header.height) || (type === PALETTE && palette === null)) return null;
  const needsDecoding =
    hasAlphaChannel(type) || header.isInterlaced || (type === PALETTE && transparency !== null);
  if (needsDecoding && header.width * header.height > UNPACKED_PIXELS_MAX) return null;
  const raw = inflateScanlines(chunks);
  if (raw === null) return null;
  const ColorSpace = colourSpace(type, palette);
  if (!needsDecoding) {
    const parameters = {
      Predictor: 15,
      Colors: header.channels,
      BitsPerComponent: header.bits,
      Columns: header.width,
    };
    return {
      width: header.width,
      height: header.height,
      orientation: 1,
      dictionary: {
        ColorSpace,
        BitsPerComponent: header.bits,
        Filter: name('FlateDecode'),
        DecodeParms: parameters,
      },
      octets: chunks.data,
      deflate: false,
      mask: null,
    };
  }
  return splitAlpha(chunks, decodeSamples(raw, header), ColorSpace);
}

/** Four bytes per pixel: red, green, blue and opacity. The PNG must be one that `readPng` accepts. */
export function decodePngPixels(octets: Buffer): Uint8Array {
  const chunks = readChunks(octets)!;
  const { header, type, palette, transparency } = chunks;
  const samples = decodeSamples(inflateScanlines(chunks)!, header);
  const scale = header.bits < 8 ? 255 / ((1 << header.bits) - 1) : 1;
  const pixels = new Uint8Array(header.width * header.height * 4);
  for (let from = 0, to = 0; to < pixels.length; from += header.channels, to += 4) {
    const first = samples[from]!;
    for (let c = 0; c < 3; c += 1) {
      if (type === PALETTE) pixels[to + c] = palette![first * 3 + c] ?? 0;
      else pixels[to + c] = header.channels < 3 ? first * scale : samples[from + c]!;
    }
    if (type === PALETTE) pixels[to + 3] = transparency?.[first] ?? 255;
    else pixels[to + 3] = hasAlphaChannel(type) ? samples[from + header.channels - 1]! : 255;
  }
  return pixels;
}

function readChunks(octets: Buffer): PngChunks | null {
  let header: PngHeader | null = null;
  let type = -1;
  let palette: Buffer | null = null;
  let transparency: Buffer | null = null;
  const data: Buffer[] = [];
  for (let offset = 8; offset + 12 <= octets.length; ) {
    const sizeBytes = octets.readUInt32BE(offset);
    const kind = octets.toString('latin1', offset + 4, offset + 8);
    const body = octets.subarray(offset + 8, offset + 8 + sizeBytes);
    if (body.length < sizeBytes) break;
    if (kind === 'IHDR' && sizeBytes === 13) {
      type = body[9]!;
      header = readHeader(body);
      if (header === null) return null;
    } else if (kind === 'PLTE') palette = body.subarray(0, 768);
    else if (kind === 'tRNS') transparency = body;
    else if (kind === 'IDAT') data.push(body);
    else if (kind === 'IEND') break;
    offset += 12 + sizeBytes;
  }
  return header === null ? null : { header, type, palette, transparency, data: Buffer.concat(data) };
}

function readHeader(body: Buffer): PngHeader | null {
  const bits = body[8]!;
  const type = body[9]!;
  const channels = CHANNELS[type];
  const isKnown =
    [1, 2, 4, 8, 16].includes(bits) && (bits >= 8 || channels === 1) && !(type === PALETTE && bits === 16);
  if (channels === undefined || !isKnown) return null;
  return {
    width: body.readUInt32BE(0),
    height: body.readUInt32BE(4),
    bits,
    channels,
    isInterlaced: body[12] === 1,
  };
}

/** The filtered scanlines, or null if their size does not match the header. */
function inflateScanlines({ header, data }: PngChunks): Buffer | null {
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

function colourSpace(type: number, palette: Buffer | null): PdfValue {
  if (type === PALETTE)
    return [name('Indexed'), name('DeviceRGB'), Math.floor(palette!.length / 3) - 1, palette!];
  return name(type === GREY || type === GREY_WITH_ALPHA ? 'DeviceGray' : 'DeviceRGB');
}

/** Separates the colour samples from the alpha mask. */
function splitAlpha(
  { header, type, transparency }: PngChunks,
  samples: Uint8Array,
  ColorSpace: PdfValue,
): PdfImage {
  const { width, height, channels } = header;
  const pixels = width * height;
  const hasAlpha = hasAlphaChannel(type);
  const colourChannels = hasAlpha ? channels - 1 : channels;
  let colours = hasAlpha ? new Uint8Array(pixels * colourChannels) : samples;
  const dictionary = { ColorSpace, BitsPerComponent: 8 };
  let mask: Uint8Array | null = null;
  if (hasAlpha) {
    mask = new Uint8Array(pixels);
    for (let i = 0, from = 0, to = 0; i < pixels; i += 1) {
      for (let c = 0; c < colourChannels; c += 1) colours[to++] = samples[from++]!;
      mask[i] = samples[from++]!;
    }
  } else if (type === GREY && header.bits < 8) {
    const maxSample = (1 << header.bits) - 1;
    colours = samples.map((grey) => (grey * 255) / maxSample);
  } else if (type === PALETTE && transparency !== null) {
    mask = samples.map((index) => transparency[index] ?? 255);
  }
  return { width, height, orientation: 1, dictionary, octets: colours, deflate: true, mask };
}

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
function decodeSamples(raw: Buffer, header: PngHeader): Uint8Array {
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
