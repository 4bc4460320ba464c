/**
 * Finds single words whose glyphs have no Unicode value. PDF.js does not expose a font's Unicode map, but it returns the code of
 * such a glyph in place of a character. That is the right text in some fonts, so the font has to show that its codes mean nothing.
 */
import type { PDFPageProxy } from 'unpdf/pdfjs';
import type { TextRun } from './pdf-runs.ts';

/** Some fields of this type and of `Font` need the option `fontExtraProperties`. */
export interface Glyph {
  readonly originalCharCode: number;
  readonly unicode: string;
  /** Its character in `Font.data`. */
  readonly fontChar: string;
}

interface Font {
  readonly type?: string;
  readonly composite?: boolean;
  /** The names of the glyphs that differ from a standard encoding, by code. */
  readonly differences?: ReadonlyMap<number, string>;
  /** The embedded font, as PDF.js converted it to OpenType. */
  readonly data?: Uint8Array;
}

/** Bullets, tick boxes and ratings have fewer different glyphs in a row. */
const WORD_GLYPHS_MIN = 3;
const FIRST_PRINTABLE_CODE = 0x20;
const NUMBERED_NAME = /^(?:g|gid|glyph|cid|index)?(\d+)$/i;

export async function hasUnmappedWord(
  page: PDFPageProxy,
  runs: readonly TextRun[],
  glyphsByFont: ReadonlyMap<string, ReadonlySet<Glyph>>,
): Promise<boolean> {
  for (const [id, fontRuns] of Map.groupBy(runs, ({ font }) => font)) {
    const glyphs = glyphsByFont.get(id);
    if (!glyphs) continue;
    const font = await new Promise<Font>((resolve) => page.commonObjs.get(id, resolve));
    const unmapped = new Set(
      [...glyphs].filter((glyph) => isUnmapped(glyph, font)).map(({ unicode }) => unicode),
    );
    if (unmapped.size >= WORD_GLYPHS_MIN && fontRuns.some(({ text }) => hasWord(text, unmapped))) return true;
  }
  return false;
}

function hasWord(text: string, alphabet: ReadonlySet<string>): boolean {
  const word = new Set<string>();
  for (const character of text) {
    if (alphabet.has(character)) word.add(character);
    else word.clear();
    if (word.size >= WORD_GLYPHS_MIN) return true;
  }
  return false;
}

function isUnmapped({ originalCharCode: code, unicode, fontChar }: Glyph, font: Font): boolean {
  if (unicode.charCodeAt(0) !== code) return false;
  if (font.composite) {
    if (code < FIRST_PRINTABLE_CODE) return true;
    if (!font.data) return false;
    // TCPDF and its relatives use Unicode values as codes. Other programs use the numbers of the glyphs.
    return findGlyphNumber(font.data, fontChar.charCodeAt(0)) === code;
  }
  const name = font.differences?.get(code);
  // The Type 1 fonts of TeX have brackets and operators at these codes.
  if (name === undefined) return code < FIRST_PRINTABLE_CODE && font.type === 'TrueType';
  const number = NUMBERED_NAME.exec(name)?.[1];
  return number !== undefined && (code < FIRST_PRINTABLE_CODE || Number(number) !== code);
}

/** Reads the first subtable of `cmap`, which PDF.js always writes in format 4. Returns 0 for a missing character. */
function findGlyphNumber(openType: Uint8Array, character: number): number {
  const font = Buffer.from(openType.buffer, openType.byteOffset, openType.length);
  const table = font.readUInt32BE(font.indexOf('cmap') + 8);
  const subtable = table + font.readUInt32BE(table + 8);
  const arrayBytes = font.readUInt16BE(subtable + 6);
  const ends = subtable + 14;
  const starts = ends + arrayBytes + 2;
  const deltas = starts + arrayBytes;
  const offsets = deltas + arrayBytes;
  for (let segment = 0; segment < arrayBytes; segment += 2) {
    if (font.readUInt16BE(ends + segment) < character) continue;
    const index = character - font.readUInt16BE(starts + segment);
    if (index < 0) break;
    const offset = font.readUInt16BE(offsets + segment);
    const number = offset === 0 ? character : font.readUInt16BE(offsets + segment + offset + 2 * index);
    return (number + font.readUInt16BE(deltas + segment)) & 0xffff;
  }
  return 0;
}
