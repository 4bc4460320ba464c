/** What is done in turn: one that fails holds up nobody behind it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runAll } from '#node/platform/runtime/run-all.ts';

it('goes on behind one that fails, unless the others would fail as well, and tells of the first', async () => {
  const done: number[] = [];
  const acts = [1, 2, 3, 4].map((n) => async () => {
    if (n % 2 === 0) throw new Error(`no ${n}`);
    done.push(n);
  });
  await assert.rejects(runAll(acts), /no 2/);
  assert.deepEqual(done, [1, 3]);
  await assert.rejects(
    runAll(acts, () => true),
    /no 2/,
  );
  assert.deepEqual(done, [1, 3, 1]);
});
