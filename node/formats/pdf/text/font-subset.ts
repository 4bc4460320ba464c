/**
 * Subsets a TrueType font to the glyphs that a document uses, keeping their numbers (ISO 32000-2 §9.9.2).
 *
 * All other outlines become empty. Shaping has already been done, so its tables are omitted.
 */
import { Buffer } from 'node:buffer';
import { writeTables } from './woff.ts';

/** What a PDF reader needs to draw by glyph number. */
const TABLES = ['cvt ', 'fpgm', 'glyf', 'head', 'hhea', 'hmtx', 'loca', 'maxp', 'prep'];
const TRUETYPE_VERSION = 0x00010000;
/** The offset of `indexToLocFormat` in `head`. */
const LOCA_FORMAT_OFFSET = 50;
const LONG_OFFSETS = 1;
/** OpenType `glyf`, composite glyph flags. */
const ARGS_ARE_WORDS = 0x0001;
const SCALE = 0x0008;
const MORE_COMPONENTS = 0x0020;
const TWO_SCALES = 0x0040;
const TWO_BY_TWO = 0x0080;

export class FontTables {
  readonly #tables = new Map<string, Buffer>();

  constructor(font: Buffer) {
    const count = font.readUInt16BE(4);
    for (let i = 0; i < count; i += 1) {
      const recordStart = 12 + i * 16;
      const offset = font.readUInt32BE(recordStart + 8);
      const tag = font.toString('latin1', recordStart, recordStart + 4);
      this.#tables.set(tag, font.subarray(offset, offset + font.readUInt32BE(recordStart + 12)));
    }
  }

  get(tag: string): Buffer | null {
    return this.#tables.get(tag) ?? null;
  }

  getRequired(tag: string): Buffer {
    const table = this.#tables.get(tag);
    if (table === undefined) throw new Error(`font without ${tag}`);
    return table;
  }
}

export function subsetFont(font: FontTables, used: Iterable<number>): Buffer {
  const readOutline = createOutlineReader(font);
  const includedGlyphs = withComponents(readOutline, used);
  const count = font.getRequired('maxp').readUInt16BE(4);
  const loca = Buffer.alloc((count + 1) * 4);
  const chunks: Buffer[] = [];
  let offset = 0;
  for (let glyph = 0; glyph < count; glyph += 1) {
    loca.writeUInt32BE(offset, glyph * 4);
    if (!includedGlyphs.has(glyph)) continue;
    const outline = readOutline(glyph);
    const padding = -outline.length & 3;
    chunks.push(outline, Buffer.alloc(padding));
    offset += outline.length + padding;
  }
  loca.writeUInt32BE(offset, count * 4);
  const head = Buffer.from(font.getRequired('head'));
  head.writeInt16BE(LONG_OFFSETS, LOCA_FORMAT_OFFSET);
  const changed = new Map([
    ['glyf', Buffer.concat(chunks)],
    ['head', head],
    ['loca', loca],
  ]);
  const tables = TABLES.flatMap((tag) => {
    const body = changed.get(tag) ?? font.get(tag);
    return body === null ? [] : [{ tag: Buffer.from(tag).readUInt32BE(), checksum: checksum(body), body }];
  });
  return writeTables(TRUETYPE_VERSION, tables);
}

function createOutlineReader(font: FontTables): (glyph: number) => Buffer {
  const loca = font.getRequired('loca');
  const glyf = font.getRequired('glyf');
  const isLong = font.getRequired('head').readInt16BE(LOCA_FORMAT_OFFSET) === LONG_OFFSETS;
  const offset = (i: number) => (isLong ? loca.readUInt32BE(i * 4) : loca.readUInt16BE(i * 2) * 2);
  return (glyph) => glyf.subarray(offset(glyph), offset(glyph + 1));
}

/** Adds the glyphs that composite glyphs refer to. */
function withComponents(readOutline: (glyph: number) => Buffer, used: Iterable<number>): Set<number> {
  const includedGlyphs = new Set<number>([0, ...used]);
  for (const glyph of includedGlyphs) {
    const outline = readOutline(glyph);
    if (outline.length === 0 || outline.readInt16BE(0) >= 0) continue;
    let recordStart = 10;
    let flags: number;
    do {
      flags = outline.readUInt16BE(recordStart);
      includedGlyphs.add(outline.readUInt16BE(recordStart + 2)); // Iterating a Set also visits the entries added meanwhile.
      recordStart += 4 + (flags & ARGS_ARE_WORDS ? 4 : 2);
      if (flags & SCALE) recordStart += 2;
      else if (flags & TWO_SCALES) recordStart += 4;
      else if (flags & TWO_BY_TWO) recordStart += 8;
    } while (flags & MORE_COMPONENTS);
  }
  return includedGlyphs;
}

function checksum(body: Buffer): number {
  let sum = 0;
  const alignedLength = body.length & ~3;
  for (let i = 0; i < alignedLength; i += 4) sum = (sum + body.readUInt32BE(i)) >>> 0;
  const rest = Buffer.alloc(4);
  body.copy(rest, 0, alignedLength);
  return (sum + rest.readUInt32BE()) >>> 0;
}
