/** Finds out without OCR whether a picture is a photo, and how much writing it has. Call it only in a confined process. */
import { findWriting, PHRASE_LETTERS_MIN, type Phrase } from './find-writing.ts';
import { decodeGreyPicture, type GreyPicture, orient } from './grey-picture.ts';
import { drawOcrSheet, type OcrSheet } from './ocr-sheet.ts';

export interface PictureFeatures {
  /** Much of it has continuous tones, as a photo or an X-ray has. */
  readonly isPhoto: boolean;
  /** It has more frames than the one that was examined. */
  readonly isAnimated: boolean;
  /** An estimate of the number of letters and digits in it, in either direction. */
  readonly letters: number;
}

export interface PictureExamination extends PictureFeatures {
  /** Absent if it was not requested, or if there is nothing to read. */
  readonly sheet?: OcrSheet | undefined;
}

/** The side of a block, in samples. */
const BLOCK = 8;
/** A larger picture is sampled down to about this many samples per side. */
const SAMPLES_PER_SIDE = 400;
/** How far a shade may be from an even gradient, out of 255. */
const GRADIENT_TOLERANCE = 3;
/** A block has a flat area if this share of its samples lies within one of `FLAT_BANDS` bands of its range of shades. */
const FLAT_SHARE_MIN = 0.4;
const FLAT_BANDS = 24;
const PHOTO_SHARE_MIN = 0.15;
const ROTATED_LETTERS_MIN = 40;
/** How many times more letters the rotated view must have than the upright one. */
const ROTATED_FACTOR_MIN = 1.5;
/** An Exif orientation. */
const ROTATED_CLOCKWISE = 6;

/** Returns null if the picture cannot be decoded, or is too intricate to search for writing. */
export function examinePicture(bytes: Buffer, wantsSheet: boolean): PictureExamination | null {
  const picture = decodeGreyPicture(bytes);
  if (picture === null) return null;
  const upright = findLines(picture);
  const rotated = findLines(orient(picture, ROTATED_CLOCKWISE));
  if (upright === null || rotated === null) return null;
  const isRotated = rotated.letters > Math.max(ROTATED_LETTERS_MIN, upright.letters * ROTATED_FACTOR_MIN);
  const { view, phrases, isPhoto, letters } = isRotated ? rotated : upright;
  const sheet = wantsSheet && letters > 0 ? drawOcrSheet(view, phrases) : undefined;
  return { isPhoto: isPhoto || upright.isPhoto, isAnimated: isAnimated(bytes), letters, sheet };
}

interface Lines {
  readonly view: GreyPicture;
  readonly phrases: readonly Phrase[];
  readonly isPhoto: boolean;
  readonly letters: number;
}

/** In a photo, only writing on a plain background counts. */
function findLines(view: GreyPicture): Lines | null {
  const found = findWriting(view);
  if (found === null) return null;
  const plain = found.phrases.filter(({ hasPlainBackground }) => hasPlainBackground);
  const isPhoto = measureContinuousTone(view, plain) >= PHOTO_SHARE_MIN;
  const phrases = isPhoto ? [...plain, ...found.labels] : found.phrases;
  return { view, phrases, isPhoto, letters: countLetters(phrases) };
}

const countLetters = (phrases: readonly Phrase[]): number =>
  Math.round(phrases.reduce((sum, { letters }) => sum + (letters >= PHRASE_LETTERS_MIN ? letters : 0), 0));

/** The share of blocks that are neither flat, nor an even gradient, nor an edge between flat areas. */
function measureContinuousTone({ width, height, pixels }: GreyPicture, phrases: readonly Phrase[]): number {
  const step = Math.max(1, Math.round(Math.sqrt(width * height) / SAMPLES_PER_SIDE));
  const size = BLOCK * step;
  const columns = Math.floor(width / size);
  const rows = Math.floor(height / size);
  const hasWriting = new Uint8Array(columns * rows);
  for (const { left, top, right, bottom, letters } of phrases) {
    if (letters < PHRASE_LETTERS_MIN || right - left < 2 * (bottom - top)) continue;
    for (let row = Math.floor(top / size); row * size < bottom; row += 1)
      hasWriting.fill(
        1,
        row * columns + Math.floor(left / size),
        row * columns + Math.min(columns, Math.ceil(right / size)),
      );
  }
  const block = new Uint8Array(BLOCK * BLOCK);
  let tonedBlocks = 0;
  for (let index = 0; index < hasWriting.length; index += 1) {
    if (hasWriting[index]) continue;
    const start = Math.floor(index / columns) * size * width + (index % columns) * size;
    for (let pixel = 0; pixel < block.length; pixel += 1)
      block[pixel] = pixels[start + Math.floor(pixel / BLOCK) * step * width + (pixel % BLOCK) * step]!;
    if (hasContinuousTone(block)) tonedBlocks += 1;
  }
  return tonedBlocks / Math.max(1, hasWriting.length);
}

/** May sort `block`, which the caller refills for each call. */
function hasContinuousTone(block: Uint8Array): boolean {
  const last = BLOCK - 1;
  const slopeX = (block[last]! - block[0]!) / last;
  const slopeY = (block[last * BLOCK]! - block[0]!) / last;
  const isGradient = block.every(
    (shade, pixel) =>
      Math.abs(shade - block[0]! - slopeX * (pixel % BLOCK) - slopeY * Math.floor(pixel / BLOCK)) <=
      GRADIENT_TOLERANCE,
  );
  if (isGradient) return false;
  block.sort();
  const tolerance = (block.at(-1)! - block[0]!) / FLAT_BANDS;
  const flatPixels = Math.floor(block.length * FLAT_SHARE_MIN);
  return !block.some(
    (shade, pixel) => pixel >= flatPixels && shade - block[pixel - flatPixels]! <= tolerance,
  );
}

/** A PNG with an animation control chunk, or a GIF with a second graphic control extension. */
function isAnimated(bytes: Buffer): boolean {
  const isPng = bytes[0] === 0x89;
  if (isPng) return bytes.subarray(0, bytes.indexOf('IDAT')).includes('acTL');
  const isGif = bytes[0] === 0x47;
  const control = Buffer.of(0x21, 0xf9, 0x04);
  return isGif && bytes.indexOf(control) !== bytes.lastIndexOf(control);
}
