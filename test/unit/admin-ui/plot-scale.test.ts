/** The scale of the charts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { computeTicks } from '../../../admin-ui/src/components/plot-scale.ts';

it('places ticks at round whole numbers, up to at least the tallest column', () => {
  assert.deepEqual(computeTicks(1), [1, 0]);
  assert.deepEqual(computeTicks(4), [4, 3, 2, 1, 0]);
  assert.deepEqual(computeTicks(5), [6, 4, 2, 0]);
  assert.deepEqual(computeTicks(21), [30, 20, 10, 0]);
  assert.deepEqual(computeTicks(100), [100, 50, 0]);
  assert.deepEqual(computeTicks(1234), [1500, 1000, 500, 0]);
});
