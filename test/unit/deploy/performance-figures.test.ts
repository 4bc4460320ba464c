/** The rounding of the ranges that the manual publishes. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { formatRange } from '../../../deploy/generate/performance-figures.ts';

it('rounds a range outwards to two significant digits', () => {
  assert.equal(formatRange(110, 125), '110 to 130');
  assert.equal(formatRange(23.9, 37.1), '23 to 38');
  assert.equal(formatRange(3.69, 3.74), '3.6 to 3.8');
  assert.equal(formatRange(0.96, 9.91), '0.96 to 10');
  assert.equal(formatRange(121, 121), '120 to 130');
});

it('leaves an end unchanged that has two digits already', () => {
  assert.equal(formatRange(0.29, 1.1), '0.29 to 1.1');
  assert.equal(formatRange(0, 720), '0 to 720');
  assert.equal(formatRange(120, 120), '120');
});

it('never excludes a measured value', () => {
  for (let hundredths = 1; hundredths < 20_000; hundredths++) {
    const value = hundredths / 100;
    const ends = formatRange(value, value).split(' to ').map(Number);
    assert.ok(ends[0]! <= value && value <= ends.at(-1)!, String(value));
  }
});
