/**
 * Selects and reads font files.
 *
 * The fonts are the Noto families from fontsource, split into slices by character range so that a message loads only
 * the few that it needs. Each character is drawn by the first family in FAMILY_ORDER that has it.
 */

import type { Buffer as NodeBuffer } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { memoised } from '#domain/kernel/memoised.ts';

/** One font file of a family. */
export interface FontSlice {
  readonly family: string;
  readonly slice: string;
}

interface FontPreference {
  readonly mono: boolean;
  readonly asEmoji: boolean;
}

/** A family's character ranges, sorted by start. */
type Ranges = readonly { readonly start: number; readonly end: number; readonly slice: string }[];

const TEXT = ['noto-sans'];
const SCRIPTS = [
  'hebrew',
  'arabic',
  'thai',
  'bengali',
  'gurmukhi',
  'gujarati',
  'oriya',
  'tamil',
  'telugu',
  'kannada',
  'malayalam',
  'sinhala',
  'georgian',
  'armenian',
  'ethiopic',
  'khmer',
  'lao',
  'myanmar',
  'thaana',
].map((script) => `noto-sans-${script}`);
const EAST_ASIA = ['noto-sans-sc', 'noto-sans-kr'];
const SYMBOLS = ['noto-sans-symbols', 'noto-sans-symbols-2', 'noto-sans-math'];
const WITHOUT_BOLD = ['noto-sans-symbols-2', 'noto-sans-math'];
const EMOJI = 'noto-emoji';
const FAMILY_ORDER = [...TEXT, ...SCRIPTS, 'noto-serif-tibetan', ...SYMBOLS, ...EAST_ASIA, EMOJI];
const KOREAN_FIRST = [...TEXT, 'noto-sans-kr'];
const EMOJI_FIRST = [EMOJI, ...FAMILY_ORDER];
const MONO_FIRST = ['noto-sans-mono', ...FAMILY_ORDER];

const require = createRequire(import.meta.url);
const families = new Map<string, Ranges>();

/** The files that may contain the character, best first; usually just one. */
export function* findSlices(codePoint: number, preference: FontPreference): Generator<FontSlice> {
  for (const name of familyOrder(codePoint, preference)) {
    for (const { start, end, slice } of loadRanges(name)) {
      if (start > codePoint) break;
      if (codePoint <= end) yield { family: name, slice };
    }
  }
}

function familyOrder(codePoint: number, { mono, asEmoji }: FontPreference): readonly string[] {
  if (asEmoji) return EMOJI_FIRST;
  if (mono) return MONO_FIRST;
  const isHangul =
    (codePoint >= 0xac00 && codePoint <= 0xd7ff) || (codePoint >= 0x1100 && codePoint <= 0x11ff);
  return isHangul ? KOREAN_FIRST : FAMILY_ORDER;
}

/** Only the Latin, Greek and Cyrillic family has italics. The painter slants the others. */
export function hasItalic(slice: FontSlice): boolean {
  return slice.family === 'noto-sans' && slice.slice !== 'devanagari';
}

/** The Debian package has only the files that are read here (`deploy/debian/npm-packages.ts`). */
export function readSlice(slice: FontSlice, bold: boolean, italic: boolean): NodeBuffer {
  const folder = dirname(require.resolve(`@fontsource/${slice.family}/unicode.json`));
  const style = italic ? 'italic' : 'normal';
  const weight = bold && !WITHOUT_BOLD.includes(slice.family) ? 700 : 400;
  return readFileSync(join(folder, 'files', `${slice.family}-${slice.slice}-${weight}-${style}.woff`));
}

function loadRanges(name: string): Ranges {
  return memoised(families, name, () => parseRanges(require(`@fontsource/${name}/unicode.json`)));
}

/** Parses entries like `"[4]": "U+1f1e9-1f1f5,U+25"`. As in CSS, the later of two overlapping slices wins. */
function parseRanges(slices: Readonly<Record<string, string>>): Ranges {
  const ranges = Object.entries(slices).flatMap(([key, text]) =>
    text.split(',').map((range) => {
      const [start, end] = range.trim().slice(2).split('-');
      const slice = key.replace(/[[\]]/g, '');
      return { start: Number.parseInt(start!, 16), end: Number.parseInt(end ?? start!, 16), slice };
    }),
  );
  return ranges.reverse().sort((a, b) => a.start - b.start);
}
