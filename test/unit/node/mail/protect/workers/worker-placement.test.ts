import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseWorker } from '#node/mail/protect/workers/worker-pool.ts';

const NOW_MS = 10_000;
const quick = (small: number, large = 0) => ({ small, large, quickAtMs: NOW_MS - 10 });
const slow = (small: number, large = 0) => ({ small, large, quickAtMs: NOW_MS - 500 });
const placeOf = (isSmall: boolean, ...workers: (ReturnType<typeof quick> | null)[]) =>
  chooseWorker(workers, { isSmall, perWorkerMax: 8, nowMs: NOW_MS });

test('small messages stay on one fast worker until it is full', () => {
  assert.equal(placeOf(true, null, null), 0);
  assert.equal(placeOf(true, quick(31), null), 0);
  assert.equal(placeOf(true, quick(31), quick(0)), 0);
  assert.equal(placeOf(true, quick(32), null), 1);
  assert.equal(placeOf(true, quick(32), quick(32)), null);
});

test('small messages count as large on a worker that has recently been slow', () => {
  assert.equal(placeOf(true, slow(1), null), 1);
  assert.equal(placeOf(true, slow(1), quick(9)), 1);
  assert.equal(placeOf(true, slow(8), slow(8)), null);
  assert.equal(placeOf(true, slow(0), null), 0, 'one that rests is not slow');
});

test('a small message does not wait behind a large one while another worker is less busy', () => {
  assert.equal(placeOf(true, quick(0, 1), null), 1);
  assert.equal(placeOf(true, quick(0, 3), quick(0, 2)), 1);
});

test('large messages go to the least busy worker, at most eight per worker', () => {
  assert.equal(placeOf(false, quick(1), null), 1);
  assert.equal(placeOf(false, null, slow(0)), 1, 'none is started while one is idle');
  assert.equal(placeOf(false, quick(0, 2), quick(4)), 1);
  assert.equal(placeOf(false, quick(0, 8), quick(4, 7)), null);
});
