/** Which letters and numbers on a sheet count as doubtful after OCR and its retry. Tesseract's output is scripted. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { recogniseSheet } from '#node/formats/inspection/recognise-sheet.ts';
import type { SheetPhrase } from '#node/formats/pictures/ocr-sheet.ts';
import { blankPicture } from '#test/support/node/formats/inspection/pictures.ts';

const LINE = { left: 20, top: 20, right: 420, bottom: 52, letters: 20 };

/** Each response is one line of words with their confidence, and each word covers the whole sheet. */
async function recognise(phrase: SheetPhrase, ...responses: Record<string, number>[]) {
  const { recognised } = await recogniseSheet(
    { ...blankPicture(500, 500), phrases: [phrase] },
    async ({ width, height }) => {
      const rows = Object.entries(responses.shift()!).map(([text, confidence]) =>
        [5, 1, 1, 1, 1, 1, 0, 0, width, height, confidence, text].join('\t'),
      );
      return { output: rows.join('\n'), cpuTimeMs: 1, hasCrashed: false };
    },
  );
  assert.deepEqual(responses, []);
  return recognised!;
}

describe('recognising a sheet', () => {
  it('reads a skipped line again, and keeps it doubtful if that fails', async () => {
    assert.deepEqual(await recognise(LINE, {}, { 'www.example.org': 90 }), {
      text: 'www.example.org\n',
      doubtfulLetters: 0,
      hasDoubtfulNumber: false,
    });
    assert.equal((await recognise(LINE, {}, { scribble: 40 })).doubtfulLetters, 20);
  });

  it('ignores a few unrecognised letters if they are very large, but counts small ones as doubtful', async () => {
    assert.equal((await recognise({ ...LINE, bottom: 140, letters: 10 }, {})).doubtfulLetters, 0);
    assert.equal((await recognise({ ...LINE, letters: 10 }, {})).doubtfulLetters, 10);
  });

  it('counts a tall block of many unrecognised letters as doubtful, without a second attempt', async () => {
    assert.equal((await recognise({ ...LINE, bottom: 420, letters: 200 }, {})).doubtfulLetters, 200);
  });

  it('marks a number with one uncertain group as doubtful, but not a few stray digits', async () => {
    assert.equal((await recognise(LINE, { '4O1': 50, '023': 90, '2137': 90 })).hasDoubtfulNumber, true);
    assert.equal((await recognise(LINE, { Clinic: 90, '275': 50 })).hasDoubtfulNumber, false);
  });
});
