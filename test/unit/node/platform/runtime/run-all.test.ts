/** Tasks that run in sequence: one failure does not block the rest. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runAll } from '#node/platform/runtime/run-all.ts';

it('continues after a failure, unless the rest would fail too, and reports the first error', async () => {
  const done: number[] = [];
  const tasks = [1, 2, 3, 4].map((n) => async () => {
    if (n % 2 === 0) throw new Error(`no ${n}`);
    done.push(n);
  });
  await assert.rejects(runAll(tasks), /no 2/);
  assert.deepEqual(done, [1, 3]);
  await assert.rejects(
    runAll(tasks, () => true),
    /no 2/,
  );
  assert.deepEqual(done, [1, 3, 1]);
});
