/** Orders bidirectional text (UAX #9). bidi-js runs only if there is a right-to-left character or base direction. */
import bidiModule, { type Bidi } from 'bidi-js';
import type { Paragraph } from '#node/formats/pdf/text/model.ts';

const RIGHT_TO_LEFT =
  /[\u0590-\u08ff\u200f\u202b\u202e\u2067\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;
/** The package is CommonJS, but its typings are not. */
const bidiFactory = bidiModule as unknown as () => Bidi;
let bidi: Bidi | null = null;

export interface BidiLevels {
  /** The embedding level of each code unit. Null if all text runs from left to right. */
  readonly levels: Uint8Array | null;
  readonly rightToLeft: boolean;
}

export function resolveBidiLevels(text: string, { direction }: Paragraph): BidiLevels {
  if (direction !== 'rtl' && !RIGHT_TO_LEFT.test(text)) return { levels: null, rightToLeft: false };
  bidi ??= bidiFactory();
  const levels = new Uint8Array(text.length);
  let baseLevel: number | undefined;
  let start = 0;
  for (const end of findBidiSectionEnds(text)) {
    const section = bidi.getEmbeddingLevels(
      text.slice(start, end),
      direction === 'auto' ? undefined : direction,
    );
    levels.set(section.levels, start);
    baseLevel ??= section.paragraphs[0]?.level;
    start = end;
  }
  return { levels, rightToLeft: (baseLevel ?? 0) % 2 === 1 };
}

const NON_LETTERS_MAX = 1_000;
const NON_LETTERS = new RegExp(`\\P{L}{1,${NON_LETTERS_MAX}}`, 'gu');

/** From each digit, bidi-js searches back to a letter. Long runs without one are split, or they would take quadratic time. */
function* findBidiSectionEnds(text: string): Generator<number> {
  for (const { 0: run, index } of text.matchAll(NON_LETTERS))
    if (run.length >= NON_LETTERS_MAX) yield index + run.length;
  yield text.length;
}

/** UAX #9 L1 (spaces at the end are not in the line) and L2. */
export function visualOrder<T extends { readonly level: number }>(
  parts: readonly T[],
  base: number,
): readonly T[] {
  const highest = parts.reduce((level, part) => Math.max(level, part.level), base);
  if (highest === 0) return parts;
  const order = [...parts];
  for (let level = highest; level > 0; level -= 1) {
    for (let i = 0; i < order.length; i += 1) {
      if (order[i]!.level < level) continue;
      let end = i;
      while (end < order.length && order[end]!.level >= level) end += 1;
      order.splice(i, end - i, ...order.slice(i, end).reverse());
      i = end;
    }
  }
  return order;
}
