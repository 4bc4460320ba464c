/** Feeds mutated pictures to their decoders: they throw nothing, and return a whole picture within the limit, or none. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { readImage } from '#node/formats/pdf/image/read-image.ts';
import { PIXELS_MAX, readDimensions } from '#node/formats/pictures/dimensions.ts';
import { examinePicture } from '#node/formats/pictures/examine-picture.ts';
import { decodeGreyPicture } from '#node/formats/pictures/grey-picture.ts';
import { countBitmapPixels, readMetafileText, unwrapBitmap } from '#node/formats/pictures/metafile.ts';
import { BINARY_MUTATORS, fuzz, fuzzSeed, toTokens, truncate } from '#test/support/fault/mutation.ts';
import {
  drawWriting,
  encodePng,
  toDib,
  toJpeg,
  toPng,
} from '#test/support/node/formats/inspection/pictures.ts';

const SEED = fuzzSeed(2083);
const TOKENS = toTokens('IDAT', 'PLTE', 'tRNS', '\xff\xc0', '\xff\xda', '\xff\xd9', '\x21\xf9\x04', '\x2c');
const OPTIONS = { share: 1 / 4, seed: SEED, tokens: TOKENS, mutators: BINARY_MUTATORS };

const fixture = (name: string): Buffer => readFileSync(`test/support/fixtures/pdf/${name}`);
const uint16s = (...values: number[]): Buffer => Buffer.from(Uint16Array.from(values).buffer);
const uint32s = (...values: number[]): Buffer => Buffer.from(Uint32Array.from(values).buffer);

const WRITING = drawWriting(72, 32, 1, 7);
const SMALL_BITMAP = toDib(drawWriting(16, 20, 1, 1));
const PICTURES = [
  toPng(WRITING),
  toJpeg(WRITING),
  unwrapBitmap(SMALL_BITMAP)!,
  Buffer.concat([Buffer.from('P4 72 32\n'), Buffer.alloc(9 * 32, 0x88)]),
  ...['dot.gif', 'interlaced.png', 'palette.png'].map(fixture),
];

/** Formats that are not decoded, of which only the size or the text is read. */
const UNDECODED = [
  Buffer.concat([Buffer.from('II*\0'), uint32s(8), uint16s(2, 256, 3, 1, 0, 72, 0, 257, 4, 1, 0, 32, 0)]),
  Buffer.concat([Buffer.from('RIFF\0\0\0\0WEBPVP8X'), uint32s(10, 0), Buffer.of(71, 0, 0, 31, 0, 0)]),
  // WMF and EMF, each with a text and a bitmap.
  Buffer.concat([
    uint16s(1, 9, 0x0300, 0, 0, 0, 0, 0, 0, 8, 0, 0x0521, 4),
    Buffer.from('text'),
    uint16s(10, 7, 9, 0, 0x0a32, 10, 9, 4, 0),
    Buffer.from('more'),
    SMALL_BITMAP.subarray(0, 80),
  ]),
  Buffer.concat([
    uint32s(1, 44, 0, 0, 0, 0, 0, 0, 0, 0),
    Buffer.from(' EMF'),
    uint32s(84, 64, 0, 0, 0, 0, 0, 0, 0, 0, 10, 4, 56, 0),
    Buffer.from('text', 'utf16le'),
    SMALL_BITMAP.subarray(0, 80),
  ]),
];

function examine(input: Buffer): void {
  readImage(input);
  const picture = decodeGreyPicture(input);
  if (picture === null) return;
  const { width, height, pixels } = picture;
  assert.ok(width > 0 && height > 0 && width * height <= PIXELS_MAX, `${width} × ${height}`);
  assert.equal(pixels.length, width * height);
  const letters = examinePicture(input, true)?.letters ?? 0;
  assert.ok(Number.isSafeInteger(letters) && letters >= 0, `${letters} letters`);
}

describe(`a mutated picture, seed ${SEED}`, () => {
  it('is decoded whole, or not at all', () => {
    for (const picture of PICTURES) assert.notEqual(decodeGreyPicture(picture), null);
    return fuzz({ ...OPTIONS, cases: 500, corpus: PICTURES, feed: examine });
  });

  it('is decoded whole, or not at all, if the damage is inside the compressed rows of a PNG file', () =>
    fuzz({
      ...OPTIONS,
      cases: 200,
      corpus: [
        Buffer.from(WRITING.pixels.map((shade, offset) => (offset % 72 === 0 ? (offset / 72) % 5 : shade))),
      ],
      feed(rows, random) {
        const [colourType, width] = [
          [0, 71],
          [2, 23],
          [3, 71],
          [4, 35],
          [6, 17],
        ][random(5)]!;
        examine(encodePng(width!, 32, colourType!, rows));
      },
    }));

  it('has its size and its text read without an error', () => {
    const [tiff, webp, wmf, emf] = UNDECODED;
    for (const file of [tiff, webp]) assert.equal(readDimensions(file)?.width, 72);
    for (const file of [wmf, emf]) assert.equal(readDimensions(file)?.width, undefined);
    assert.equal(readMetafileText(wmf), '\ntext\tmore\n');
    assert.equal(readMetafileText(emf), '\ntext\n');
    return fuzz({
      ...OPTIONS,
      cases: 2_000,
      corpus: UNDECODED,
      feed(input) {
        assert.ok(readMetafileText(input).length <= input.length);
        assert.ok(countBitmapPixels(input) >= 0);
        examine(unwrapBitmap(input) ?? input);
      },
    });
  });

  it('is never decoded to other pixels if it is truncated', async () => {
    for (const file of PICTURES) {
      const whole = decodeGreyPicture(file);
      await fuzz({
        ...OPTIONS,
        cases: 40,
        share: OPTIONS.share / PICTURES.length,
        corpus: [file],
        mutators: [truncate],
        feed: (input) => assert.deepEqual(decodeGreyPicture(input) ?? whole, whole),
      });
    }
  });
});
