/**
 * Converts a PNG for a PDF (ISO 15948). Opaque data is embedded unchanged; otherwise colour and alpha are separated.
 *
 * An image whose data does not inflate to the size declared in its header is rejected.
 */
import { Buffer } from 'node:buffer';
import { name, type PdfValue } from '#node/formats/pdf/write/values.ts';
import { isDrawable, type PdfImage } from './image.ts';
import { decodeSamples, inflateScanlines, type PngHeader } from './png-scanlines.ts';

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
const SIGNATURE_BYTES = 8;
/** A chunk's length, type and CRC (§5.3). */
const CHUNK_OVERHEAD_BYTES = 12;
const HEADER_BYTES = 13;
const PALETTE_BYTES_MAX = 3 * 256;
/** Each line names its own PNG filter (ISO 32000-2 §7.4.4.4). */
const PNG_PREDICTOR = 15;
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
  const raw = inflateScanlines(chunks.data, header);
  if (raw === null) return null;
  const ColorSpace = colourSpace(type, palette);
  return needsDecoding
    ? splitAlpha(chunks, decodeSamples(raw, header), ColorSpace)
    : embedUnchanged(chunks, ColorSpace);
}

function embedUnchanged({ header, data }: PngChunks, ColorSpace: PdfValue): PdfImage {
  const { width, height, bits, channels } = header;
  const DecodeParms = { Predictor: PNG_PREDICTOR, Colors: channels, BitsPerComponent: bits, Columns: width };
  const dictionary = { ColorSpace, BitsPerComponent: bits, Filter: name('FlateDecode'), DecodeParms };
  return { width, height, orientation: 1, dictionary, octets: data, deflate: false, mask: null };
}

/** Four bytes per pixel: red, green, blue and opacity. The PNG must be one that `readPng` accepts. */
export function decodePngPixels(octets: Buffer): Uint8Array {
  const chunks = readChunks(octets)!;
  const { header, type, palette, transparency } = chunks;
  const samples = decodeSamples(inflateScanlines(chunks.data, header)!, header);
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
  for (let offset = SIGNATURE_BYTES; offset + CHUNK_OVERHEAD_BYTES <= octets.length;) {
    const sizeBytes = octets.readUInt32BE(offset);
    const kind = octets.toString('latin1', offset + 4, offset + 8);
    const body = octets.subarray(offset + 8, offset + 8 + sizeBytes);
    if (body.length < sizeBytes) break;
    if (kind === 'IHDR' && sizeBytes === HEADER_BYTES) {
      type = body[9]!;
      header = readHeader(body);
      if (header === null) return null;
    } else if (kind === 'PLTE') palette = body.subarray(0, PALETTE_BYTES_MAX);
    else if (kind === 'tRNS') transparency = body;
    else if (kind === 'IDAT') data.push(body);
    else if (kind === 'IEND') break;
    offset += CHUNK_OVERHEAD_BYTES + sizeBytes;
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
