/** Choosing a worker for a message, so that small ones do not wait for large ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseWorker } from '#node/mail/workers/worker-placement.ts';

const NOW_MS = 10_000;
const fastWorker = (small: number, large = 0) => ({ small, large, lastFastJobAtMs: NOW_MS - 10 });
const slowWorker = (small: number, large = 0) => ({ small, large, lastFastJobAtMs: NOW_MS - 500 });
/** A null stands for a worker that has not been started. */
type Worker = ReturnType<typeof fastWorker> | null;

const chooseForSmall = (...workers: Worker[]) =>
  chooseWorker(workers, { isSmall: true, perWorkerMax: 8, nowMs: NOW_MS });
const chooseForLarge = (...workers: Worker[]) =>
  chooseWorker(workers, { isSmall: false, perWorkerMax: 8, nowMs: NOW_MS });

test('small messages stay on one fast worker until it is full', () => {
  assert.equal(chooseForSmall(null, null, null), 0);
  assert.equal(chooseForSmall(fastWorker(31), null, null), 0);
  assert.equal(chooseForSmall(fastWorker(31), fastWorker(0), null), 0);
  assert.equal(chooseForSmall(fastWorker(32), null, null), 1);
  assert.equal(chooseForSmall(fastWorker(32), fastWorker(32), null), null);
});

test('small messages count as large on a worker that has recently been slow', () => {
  assert.equal(chooseForSmall(slowWorker(1), null, null), 1);
  assert.equal(chooseForSmall(slowWorker(1), fastWorker(9), null), 1);
  assert.equal(chooseForSmall(slowWorker(8), slowWorker(8), null), null);
  assert.equal(chooseForSmall(slowWorker(0), null, null), 0, 'an idle worker is not slow');
});

test('a small message joins large ones only if the workers without any are full and stalled', () => {
  assert.equal(chooseForSmall(slowWorker(7), slowWorker(0, 1), slowWorker(0, 1)), 0);
  assert.equal(chooseForSmall(fastWorker(32), slowWorker(0, 1), slowWorker(0, 1)), null);
  assert.equal(chooseForSmall(slowWorker(8), slowWorker(0, 1), slowWorker(0, 1)), 1);
});

test('large messages go to the least busy worker, at most eight per worker', () => {
  assert.equal(chooseForLarge(null, null, null), 2);
  assert.equal(chooseForLarge(null, slowWorker(0), null), 1, 'none is started while one is idle');
  assert.equal(chooseForLarge(null, fastWorker(0, 2), fastWorker(0, 3)), 1);
  assert.equal(
    chooseForLarge(fastWorker(0), fastWorker(0, 8), fastWorker(0, 8)),
    null,
    'the first worker stays free',
  );
});

test('a large message does not join small ones, and one worker is reserved for large messages', () => {
  assert.equal(chooseForLarge(fastWorker(0), fastWorker(1), slowWorker(0, 7)), 2);
  assert.equal(chooseForLarge(fastWorker(32), fastWorker(32), null), 2);
  assert.equal(chooseForLarge(slowWorker(8), null), 1);
  assert.equal(chooseForSmall(slowWorker(8), null), null);
});

test('with only two workers, small messages borrow the last one while it has no large message', () => {
  const choose = (isSmall: boolean, ...workers: Worker[]) =>
    chooseWorker(workers, { isSmall, smallWorkersMax: 2, perWorkerMax: 8, nowMs: NOW_MS });
  assert.equal(choose(true, fastWorker(5), null), 0);
  assert.equal(choose(true, slowWorker(1), null), 1);
  assert.equal(choose(true, slowWorker(7), slowWorker(0, 1)), 0);
  assert.equal(choose(false, slowWorker(0), slowWorker(3)), 1, 'a large message does not wait for them');
  assert.equal(choose(false, slowWorker(0), slowWorker(0, 8)), null);
});
