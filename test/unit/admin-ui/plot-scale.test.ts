/** The scale of the charts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { computeTicks } from '../../../admin-ui/src/components/plot-scale.ts';

it('places ticks at round whole numbers, up to at least the tallest column', () => {
  assert.deepEqual([1, 4, 5, 21, 100, 1234].map(computeTicks), [
    [1, 0],
    [4, 3, 2, 1, 0],
    [6, 4, 2, 0],
    [30, 20, 10, 0],
    [100, 50, 0],
    [1500, 1000, 500, 0],
  ]);
});
