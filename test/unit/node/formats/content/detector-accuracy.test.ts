/** A regression test on the generated set. The detectors were tuned on it, so it says nothing about real mail. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { NUMBER_DETECTORS, type NumberDetector } from '#domain/policy/content/content-query.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';
import { labelledNumbers } from '#test/support/labelled-numbers.ts';

const SEED = 4711;
const SAMPLES_EACH = 500;

/** The minimum precision and recall of each detector, in per cent. */
const FLOORS: Readonly<Record<NumberDetector, [precision: number, recall: number]>> = {
  iban: [99, 99],
  'payment-card': [95, 97],
  'us-ssn': [75, 80],
  'uk-nhs': [95, 90],
  'uk-nino': [99, 97],
  'de-kvnr': [95, 95],
  'de-svnr': [99, 97],
  'nl-bsn': [97, 85],
  'ch-ahv': [99, 97],
};

const matcher = await loadContentMatcher({ words: [], patterns: [], detectors: NUMBER_DETECTORS });
const results = labelledNumbers(SEED, SAMPLES_EACH).map(({ text, label }) => {
  const scan = matcher.scan();
  scan.write(text);
  return { label, counts: scan.counts() };
});

for (const detector of NUMBER_DETECTORS) {
  it(`${detector} reaches its minimum precision and recall`, () => {
    const reported = results.filter(({ counts }) => counts[detector] !== undefined);
    const correctCount = reported.filter(({ label }) => label === detector).length;
    const precision = Math.floor((100 * correctCount) / reported.length);
    const recall = Math.floor((100 * correctCount) / SAMPLES_EACH);
    const [precisionMin, recallMin] = FLOORS[detector];
    assert.ok(precision >= precisionMin, `precision ${precision}%`);
    assert.ok(recall >= recallMin, `recall ${recall}%`);
  });
}
