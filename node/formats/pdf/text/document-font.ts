/**
 * Tracks the glyphs of a typeface that a document uses and the text that they represent, and embeds them as a subset.
 *
 * It is a composite font (ISO 32000-2 §9.7) with a map from codes back to text for searching, copying and screen
 * readers.
 */

import { Buffer } from 'node:buffer';
import { memoised } from '#domain/kernel/memoised.ts';
import type { PdfFile } from '#node/formats/pdf/write/pdf-file.ts';
import { name, type PdfRef } from '#node/formats/pdf/write/values.ts';
import { subsetFont } from './font-subset.ts';
import { showGlyphOperators } from './glyph-operators.ts';
import type { GlyphRun } from './shape-text.ts';
import type { ShapedText, Typeface } from './typeface.ts';

/** ISO 32000-2 §9.10.3: the maximum number of entries per block. */
const MAP_ENTRIES_MAX = 100;
const SYMBOLIC = 4;

export class DocumentFont {
  readonly face: Typeface;
  readonly resource: string;
  readonly ref: PdfRef;
  /** Keyed by glyph and text, so that two texts with the same glyph stay distinct for searching and copying. Code 0 is .notdef. */
  readonly #codes = new Map<number, Map<string, string>>();
  readonly #entries: { readonly glyph: number; readonly text: string }[] = [{ glyph: 0, text: '' }];
  /** The typeface returns the same object whenever it shapes the same word. */
  readonly #operators = new WeakMap<ShapedText, { readonly size: number; readonly text: string }>();

  constructor(face: Typeface, resource: string, ref: PdfRef) {
    this.face = face;
    this.resource = resource;
    this.ref = ref;
  }

  /** The code for this glyph and text. `text` is empty if the meaning is given elsewhere. */
  encodeGlyph(glyph: number, text: string): string {
    const codes = memoised(this.#codes, glyph, () => new Map<string, string>());
    return memoised(codes, text, () => hex(this.#entries.push({ glyph, text }) - 1));
  }

  /** The operators that show the run. */
  encodeRun(run: GlyphRun, size: number): string {
    const show = () => ({ size, text: showGlyphOperators(run, this, size) });
    const cached = run.text === run.original ? memoised(this.#operators, run.shaped, show) : null;
    return (cached?.size === size ? cached : show()).text;
  }

  /** Writes the font's objects. `tag` makes the subset's name unique (§9.9.2). */
  embed(file: PdfFile, tag: string): void {
    const program = subsetFont(
      this.face.tables,
      this.#entries.map(({ glyph }) => glyph),
    );
    const baseFont = name(`${tag}+${this.face.key.split('/').slice(0, 2).join('-')}`);
    const FontFile2 = file.addStream({ Length1: program.length }, program);
    const toThousandths = (units: number) => Math.round(units * 1000);
    const descriptor = file.add({
      Type: name('FontDescriptor'),
      FontName: baseFont,
      Flags: SYMBOLIC,
      FontBBox: this.#boundingBox(),
      ItalicAngle: 0,
      Ascent: toThousandths(this.face.ascent),
      Descent: -toThousandths(this.face.descent),
      CapHeight: 714,
      StemV: 80,
      FontFile2,
    });
    const descendant = file.add({
      Type: name('Font'),
      Subtype: name('CIDFontType2'),
      BaseFont: baseFont,
      CIDSystemInfo: { Registry: 'Adobe', Ordering: 'Identity', Supplement: 0 },
      FontDescriptor: descriptor,
      W: [0, this.#entries.map(({ glyph }) => toThousandths(this.face.getAdvance(glyph)))],
      CIDToGIDMap: file.addStream({}, this.#glyphMap()),
    });
    file.put(this.ref, {
      Type: name('Font'),
      Subtype: name('Type0'),
      BaseFont: baseFont,
      Encoding: name('Identity-H'),
      DescendantFonts: [descendant],
      ToUnicode: file.addStream({}, this.#textMap()),
    });
  }

  #boundingBox(): number[] {
    const head = this.face.tables.getRequired('head');
    // The offsets of xMin, yMin, xMax and yMax.
    return [36, 38, 40, 42].map((offset) =>
      Math.round((head.readInt16BE(offset) * 1000) / this.face.unitsPerEm),
    );
  }

  /** §9.7.4.2: two octets per code. */
  #glyphMap(): Buffer {
    const map = Buffer.alloc(this.#entries.length * 2);
    this.#entries.forEach(({ glyph }, code) => {
      map.writeUInt16BE(glyph, code * 2);
    });
    return map;
  }

  #textMap(): Buffer {
    const entries = this.#entries.flatMap(({ text }, code) =>
      text === '' ? [] : [`<${hex(code)}> <${utf16(text)}>\n`],
    );
    let blocks = '';
    for (let i = 0; i < entries.length; i += MAP_ENTRIES_MAX) {
      const block = entries.slice(i, i + MAP_ENTRIES_MAX);
      blocks += `${block.length} beginbfchar\n${block.join('')}endbfchar\n`;
    }
    return Buffer.from(
      `/CIDInit /ProcSet findresource begin 12 dict begin begincmap
/CIDSystemInfo <</Registry (Adobe) /Ordering (UCS) /Supplement 0>> def
/CMapName /Adobe-Identity-UCS def /CMapType 2 def
1 begincodespacerange <0000> <ffff> endcodespacerange
${blocks}endcmap CMapName currentdict /CMap defineresource pop end end`,
      'latin1',
    );
  }
}

const hex = (code: number): string => code.toString(16).padStart(4, '0');

const utf16 = (text: string): string => Buffer.from(text.toWellFormed(), 'utf16le').swap16().toString('hex');
