/** Batching the work that arrives in one turn of the event loop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { batchPerTick, endOfTick } from '#node/platform/runtime/batch.ts';

test('items added in one turn are processed together and in order, and those added meanwhile in the next batch', async () => {
  const batches: number[][] = [];
  const add = batchPerTick<number>((items) => {
    batches.push(items);
    if (items[0] === 1) add(3);
  });
  add(1);
  await Promise.resolve();
  add(2);
  for (let turns = 0; turns < 3; turns++) await nextTurn();
  assert.deepEqual(batches, [[1, 2], [3]]);
});

test('callers that wait for the end of the same turn resume together, in order', async () => {
  const steps: string[] = [];
  const takeSteps = async (name: string): Promise<void> => {
    await endOfTick();
    steps.push(`${name}1`);
    await Promise.resolve();
    steps.push(`${name}2`);
    await endOfTick();
    steps.push(`${name}3`);
  };
  await Promise.all([takeSteps('a'), takeSteps('b')]);
  assert.deepEqual(steps, ['a1', 'b1', 'a2', 'b2', 'a3', 'b3']);
});
