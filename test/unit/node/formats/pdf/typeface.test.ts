/** The font packages differ in their weights and file names. A missing file would defer a message for ever. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';

const REGULAR = { bold: false, italic: false, mono: false };
const BOLD = { ...REGULAR, bold: true };
const CODE_POINT_END = 0x20000;
/** Smaller than a Unicode block. */
const STEP = 13;
const cache = new TypefaceCache();

it('has ticks, boxes and mathematical signs in bold text', () => {
  for (const character of '✔✓☐★👍≤∑') assert.ok(cache.findFace(character.codePointAt(0)!, BOLD), character);
});

it('covers the same characters in bold as in regular type', () => {
  for (let codePoint = 0; codePoint < CODE_POINT_END; codePoint += STEP) {
    const isCovered = (style: typeof REGULAR) => cache.findFace(codePoint, style) !== null;
    assert.equal(isCovered(BOLD), isCovered(REGULAR), codePoint.toString(16));
  }
});
