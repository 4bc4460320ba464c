/**
 * Writes a run of glyphs as text-showing operators (ISO 32000-2 §9.4.3), preserving its text for searching, copying and
 * screen readers.
 *
 * Where shaping moved a glyph, the difference from its default advance is inserted. A single glyph maps to its
 * characters through its code; a cluster of glyphs, such as a letter and its dots, is marked with ActualText.
 */

import { formatNumber, serialise } from '#node/formats/pdf/write/values.ts';
import type { GlyphRun } from './shape-text.ts';
import type { Glyph, Typeface } from './typeface.ts';

interface GlyphEncoder {
  readonly face: Typeface;
  encodeGlyph(glyph: number, text: string): string;
}

/** Word joiner: invisible, and ignored by searches. */
const WORD_JOINER = '\u2060';

export function showGlyphOperators(
  { shaped, text, original: originalText }: GlyphRun,
  font: GlyphEncoder,
  size: number,
): string {
  const output = new GlyphString(font, size);
  if (text !== originalText && shaped.glyphs.length > 0) {
    output.showWithActualText(originalText, shaped.glyphs);
    return output.end();
  }
  const { glyphs } = shaped;
  for (let i = 0; i < glyphs.length;) {
    const { cluster } = glyphs[i]!;
    let end = i + 1;
    while (end < glyphs.length && glyphs[end]!.cluster === cluster) end += 1;
    // Clusters are in order, ascending or descending, so the one that follows in the text is a neighbour.
    const next = Math.max(glyphs[end]?.cluster ?? 0, i > 0 ? glyphs[i - 1]!.cluster : 0);
    const actualText = text.slice(cluster, next > cluster ? next : text.length);
    if (end === i + 1) output.show(glyphs[i]!, actualText);
    else output.showCluster(actualText, glyphs.slice(i, end));
    i = end;
  }
  return output.end();
}

class GlyphString {
  readonly #font: GlyphEncoder;
  readonly #size: number;
  #out = '[<';
  #rise = 0;
  /** The pending horizontal adjustment for the next glyph, in thousandths of an em. */
  #pendingShift = 0;

  constructor(font: GlyphEncoder, size: number) {
    this.#font = font;
    this.#size = size;
  }

  show({ id, advance, dx, dy }: Glyph, actualText: string): void {
    if (dy !== this.#rise) {
      this.#out += `>] TJ ${formatNumber(dy * this.#size)} Ts [<`;
      this.#rise = dy;
    }
    let before = this.#pendingShift + dx * 1000;
    if (Math.abs(before) >= 1) {
      this.#out += `>${formatNumber(-Math.round(before))}<`;
      before -= Math.round(before);
    }
    this.#out += this.#font.encodeGlyph(id, actualText);
    this.#pendingShift = before + (advance - dx - this.#font.face.getAdvance(id)) * 1000;
  }

  /** The widest glyph represents the text, and the others (dots, marks) are marked as having none. */
  showCluster(actualText: string, glyphs: readonly Glyph[]): void {
    const widest = glyphs.reduce((a, b) => (b.advance > a.advance ? b : a));
    if (glyphs.some((glyph) => glyph !== widest && glyph.advance !== 0)) {
      this.showWithActualText(actualText, glyphs);
      return;
    }
    for (const glyph of glyphs) {
      if (glyph === widest) this.show(glyph, actualText);
      else this.#mark('', [glyph], WORD_JOINER);
    }
  }

  /** Marks the glyphs with their actual text. */
  showWithActualText(actualText: string, glyphs: readonly Glyph[]): void {
    this.#mark(actualText, glyphs, actualText);
  }

  /** Readers that ignore ActualText fall back to the codes. */
  #mark(actual: string, glyphs: readonly Glyph[], firstText: string): void {
    this.#out += `>] TJ /Span<</ActualText ${serialise(actual)}>>BDC [<`;
    for (const [i, glyph] of glyphs.entries()) this.show(glyph, i === 0 ? firstText : WORD_JOINER);
    this.#out += '>] TJ EMC [<';
  }

  end(): string {
    const operators = `${this.#out}>] TJ`.replaceAll('[<>] TJ ', '').replaceAll('<>', '');
    return this.#rise === 0 ? operators : `${operators} 0 Ts`;
  }
}
