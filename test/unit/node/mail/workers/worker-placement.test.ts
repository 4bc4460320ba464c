/** Choosing a worker for a message, so that small ones do not wait for large ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseWorker } from '#node/mail/workers/worker-placement.ts';

const NOW_MS = 10_000;
const fastWorker = (small: number, large = 0) => ({ small, large, lastFastJobAtMs: NOW_MS - 10 });
const slow = (small: number, large = 0) => ({ small, large, lastFastJobAtMs: NOW_MS - 500 });
const chooseFrom = (isSmall: boolean, ...workers: (ReturnType<typeof fastWorker> | null)[]) =>
  chooseWorker(workers, { isSmall, perWorkerMax: 8, nowMs: NOW_MS });

test('small messages stay on one fast worker until it is full', () => {
  assert.equal(chooseFrom(true, null, null, null), 0);
  assert.equal(chooseFrom(true, fastWorker(31), null, null), 0);
  assert.equal(chooseFrom(true, fastWorker(31), fastWorker(0), null), 0);
  assert.equal(chooseFrom(true, fastWorker(32), null, null), 1);
  assert.equal(chooseFrom(true, fastWorker(32), fastWorker(32), null), null);
});

test('small messages count as large on a worker that has recently been slow', () => {
  assert.equal(chooseFrom(true, slow(1), null, null), 1);
  assert.equal(chooseFrom(true, slow(1), fastWorker(9), null), 1);
  assert.equal(chooseFrom(true, slow(8), slow(8), null), null);
  assert.equal(chooseFrom(true, slow(0), null, null), 0, 'an idle worker is not slow');
});

test('a small message joins large ones only if the workers without any are full and stalled', () => {
  assert.equal(chooseFrom(true, slow(7), slow(0, 1), slow(0, 1)), 0);
  assert.equal(chooseFrom(true, fastWorker(32), slow(0, 1), slow(0, 1)), null);
  assert.equal(chooseFrom(true, slow(8), slow(0, 1), slow(0, 1)), 1);
});

test('large messages go to the least busy worker, at most eight per worker', () => {
  assert.equal(chooseFrom(false, null, null, null), 2);
  assert.equal(chooseFrom(false, null, slow(0), null), 1, 'none is started while one is idle');
  assert.equal(chooseFrom(false, null, fastWorker(0, 2), fastWorker(0, 3)), 1);
  assert.equal(
    chooseFrom(false, fastWorker(0), fastWorker(0, 8), fastWorker(0, 8)),
    null,
    'the first worker stays free',
  );
});

test('a large message does not join small ones, and always has a worker of its own kind', () => {
  assert.equal(chooseFrom(false, fastWorker(0), fastWorker(1), slow(0, 7)), 2);
  assert.equal(chooseFrom(false, fastWorker(32), fastWorker(32), null), 2);
  assert.equal(chooseFrom(false, slow(8), null), 1);
  assert.equal(chooseFrom(true, slow(8), null), null);
});
