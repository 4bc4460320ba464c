/** Shapes text with HarfBuzz and provides the metrics of a typeface. Lengths are in ems. */

import type { Buffer as NodeBuffer } from 'node:buffer';
import { Blob, Buffer, ClusterLevel, Direction, Face, Font, shape } from 'harfbuzzjs';
import { memoised } from '#domain/kernel/memoised.ts';
import { type FontSlice, findSlices, hasItalic, readSlice } from './font-files.ts';
import { FontTables } from './font-subset.ts';
import { unpackWoff } from './woff.ts';

export interface FontStyle {
  readonly bold: boolean;
  readonly italic: boolean;
  readonly mono: boolean;
}

export interface Glyph {
  readonly id: number;
  /** The offset of the glyph's characters in the text. */
  readonly cluster: number;
  readonly advance: number;
  readonly dx: number;
  readonly dy: number;
}

export interface ShapedText {
  readonly glyphs: readonly Glyph[];
  readonly width: number;
}

/** The size of the cache of shaped words; enough for about a hundred messages. */
const SHAPED_CACHE_ENTRIES_MAX = 20_000;
/** Longer words are not worth caching. */
const CACHED_CHARS_MAX = 40;
/** Offsets in the OpenType tables `head` and `hhea`. */
const HEAD_UNITS_PER_EM = 18;
const HHEA = { ascender: 4, descender: 6, metricsCount: 34 };

export class Typeface {
  readonly key: string;
  /** Drawn slanted, since the family has no italic. */
  readonly isSlanted: boolean;
  readonly ascent: number;
  readonly descent: number;
  readonly unitsPerEm: number;
  readonly file: NodeBuffer;
  readonly tables: FontTables;
  readonly #font: Font;
  readonly #advances: Float64Array;
  #shaped = new Map<string, ShapedText>();

  constructor(slice: FontSlice, style: FontStyle) {
    const italic = style.italic && hasItalic(slice);
    this.key = `${slice.family}/${slice.slice}/${style.bold}/${italic}/${style.italic}`;
    this.isSlanted = style.italic && !italic;
    this.file = unpackWoff(readSlice(slice, style.bold, italic));
    this.tables = new FontTables(this.file);
    this.unitsPerEm = this.tables.getRequired('head').readUInt16BE(HEAD_UNITS_PER_EM);
    this.ascent = this.tables.getRequired('hhea').readInt16BE(HHEA.ascender) / this.unitsPerEm;
    this.descent = -this.tables.getRequired('hhea').readInt16BE(HHEA.descender) / this.unitsPerEm;
    this.#advances = this.#readAdvances();
    this.#font = new Font(new Face(new Blob(this.file)));
  }

  has(codePoint: number): boolean {
    return (this.#font.nominalGlyph(codePoint) ?? 0) !== 0;
  }

  /** The glyph's default advance, before shaping. */
  getAdvance(glyph: number): number {
    return this.#advances[Math.min(glyph, this.#advances.length - 1)]!;
  }

  /** OpenType `hmtx`: glyphs after the last entry share its width. */
  #readAdvances(): Float64Array {
    const metrics = this.tables.getRequired('hmtx');
    const count = this.tables.getRequired('hhea').readUInt16BE(HHEA.metricsCount);
    return Float64Array.from({ length: count }, (_, i) => metrics.readUInt16BE(i * 4) / this.unitsPerEm);
  }

  /** A glyph's outline as an SVG path, in font units with the y axis pointing up. */
  outline(glyph: number): string {
    return this.#font.glyphToPath(glyph);
  }

  /** Glyphs in the order they are drawn from left to right. */
  shape(text: string, rightToLeft: boolean): ShapedText {
    const key = rightToLeft ? `\u0000${text}` : text;
    const cached = this.#shaped.get(key);
    if (cached !== undefined) return cached;
    const shaped = this.#shapeUncached(text, rightToLeft);
    if (text.length <= CACHED_CHARS_MAX) {
      if (this.#shaped.size >= SHAPED_CACHE_ENTRIES_MAX) this.#shaped = new Map();
      this.#shaped.set(key, shaped);
    }
    return shaped;
  }

  #shapeUncached(text: string, rightToLeft: boolean): ShapedText {
    const buffer = new Buffer();
    buffer.setClusterLevel(ClusterLevel.MONOTONE_CHARACTERS);
    buffer.addText(text);
    buffer.guessSegmentProperties();
    buffer.setDirection(rightToLeft ? Direction.RTL : Direction.LTR);
    shape(this.#font, buffer);
    const positions = buffer.getGlyphPositions();
    let width = 0;
    const glyphs = buffer.getGlyphInfos().map((info, i): Glyph => {
      const { xAdvance, xOffset, yOffset } = positions[i]!;
      const advance = xAdvance / this.unitsPerEm;
      width += advance;
      return {
        id: info.codepoint,
        cluster: info.cluster,
        advance,
        dx: xOffset / this.unitsPerEm,
        dy: yOffset / this.unitsPerEm,
      };
    });
    return { glyphs, width };
  }
}

/** Caches typefaces by slice and style for the lifetime of a worker. */
export class TypefaceCache {
  readonly #faces = new Map<string, Typeface>();
  /** By code point, one map for each of the sixteen combinations of style. */
  readonly #faceByCodePoint = Array.from({ length: 16 }, () => new Map<number, Typeface | null>());

  /** Returns null if no typeface has the character. */
  findFace(codePoint: number, style: FontStyle, { asEmoji = false } = {}): Typeface | null {
    const combination =
      (style.bold ? 1 : 0) + (style.italic ? 2 : 0) + (style.mono ? 4 : 0) + (asEmoji ? 8 : 0);
    return memoised(this.#faceByCodePoint[combination]!, codePoint, () =>
      this.#choose(codePoint, style, { asEmoji }),
    );
  }

  #choose(codePoint: number, style: FontStyle, { asEmoji }: { asEmoji: boolean }): Typeface | null {
    for (const slice of findSlices(codePoint, { mono: style.mono, asEmoji })) {
      const key = `${slice.family}/${slice.slice}/${style.bold}/${style.italic}`;
      const face = memoised(this.#faces, key, () => new Typeface(slice, style));
      if (face.has(codePoint)) return face;
    }
    return null;
  }
}
