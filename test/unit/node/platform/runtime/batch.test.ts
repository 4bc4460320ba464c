import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { batchPerTick, endOfTick } from '#node/platform/runtime/batch.ts';

test('what is given in one turn is taken together and in order, what is given meanwhile in the next', async () => {
  const taken: number[][] = [];
  const give = batchPerTick<number>((items) => {
    taken.push(items);
    if (items[0] === 1) give(3);
  });
  give(1);
  await Promise.resolve();
  give(2);
  for (let turns = 0; turns < 3; turns++) await nextTurn();
  assert.deepEqual(taken, [[1, 2], [3]]);
});

test('those who wait for the end of a turn take each step together', async () => {
  const steps: string[] = [];
  const walk = async (name: string): Promise<void> => {
    await endOfTick();
    steps.push(`${name}1`);
    await Promise.resolve();
    steps.push(`${name}2`);
    await endOfTick();
    steps.push(`${name}3`);
  };
  await Promise.all([walk('a'), walk('b')]);
  assert.deepEqual(steps, ['a1', 'b1', 'a2', 'b2', 'a3', 'b3']);
});
