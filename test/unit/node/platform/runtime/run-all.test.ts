/** Tasks that run in sequence: one failure does not block the rest. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runAll } from '#node/platform/runtime/run-all.ts';

it('continues after a failure, unless the rest would fail too, and reports the first error', async () => {
  const completed: number[] = [];
  const tasks = [1, 2, 3, 4].map((n) => async () => {
    if (n % 2 === 0) throw new Error(`task ${n} failed`);
    completed.push(n);
  });
  await assert.rejects(runAll(tasks), /task 2 failed/);
  assert.deepEqual(completed, [1, 3]);
  completed.length = 0;
  const isFatal = (): boolean => true;
  await assert.rejects(runAll(tasks, isFatal), /task 2 failed/);
  assert.deepEqual(completed, [1]);
});
