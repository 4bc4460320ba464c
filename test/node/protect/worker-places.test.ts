import assert from 'node:assert/strict';
import { test } from 'node:test';
import { choosePlace } from '#node/protect/worker-places.ts';

const NOW_MS = 10_000;
const worker = (small: number, large = 0, silentMs = 0) => ({ small, large, heardAtMs: NOW_MS - silentMs });
const placeOf = (isSmall: boolean, ...workers: (ReturnType<typeof worker> | null)[]) =>
  choosePlace(workers, { isSmall, perWorkerMax: 8, nowMs: NOW_MS });

test('small mails stay together until their worker is full', () => {
  assert.equal(placeOf(true, null, null), 0);
  assert.equal(placeOf(true, worker(31), null), 0);
  assert.equal(placeOf(true, worker(31), worker(0)), 0);
  assert.equal(placeOf(true, worker(32), null), 1);
  assert.equal(placeOf(true, worker(32), worker(32)), null);
});

test('a small mail does not wait behind a large or a slow one while another worker is free', () => {
  assert.equal(placeOf(true, worker(0, 1), null), 1);
  assert.equal(placeOf(true, worker(1, 0, 500), null), 1);
  assert.equal(placeOf(true, worker(1, 0, 500), worker(9)), 1);
  assert.equal(placeOf(true, worker(0, 0, 500), null), 0, 'one that rests is not slow');
  assert.equal(placeOf(true, worker(0, 3), worker(0, 2)), 1);
});

test('large mails go where there is least to do, eight to a worker at most', () => {
  assert.equal(placeOf(false, worker(1), null), 1);
  assert.equal(placeOf(false, null, worker(0)), 1, 'none is started while one is idle');
  assert.equal(placeOf(false, worker(0, 2), worker(4)), 1);
  assert.equal(placeOf(false, worker(0, 8), worker(4, 7)), null);
});
