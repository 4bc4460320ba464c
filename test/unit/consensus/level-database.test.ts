/** Range reads, and how corruption of a LevelDB table is reported. */
import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LevelDatabase } from '#consensus/level-database.ts';
import { removeFolder, scratchFolder } from '#test/support/consensus/scratch-log.ts';

test('an unreadable table is reported as corruption, whether few or many keys are read', async () => {
  const folder = await scratchFolder();
  const key = Buffer.from('ia');
  const first = await LevelDatabase.open(folder);
  await first.write([{ type: 'put', key, value: Buffer.from('x') }]);
  await first.close();
  await (await LevelDatabase.open(folder)).close(); // Reopening flushes the written data into a table.
  const database = await LevelDatabase.open(folder);
  try {
    for (const name of readdirSync(folder)) if (name.endsWith('.ldb')) rmSync(join(folder, name));
    for (const count of [1, 100])
      await assert.rejects(database.getMany(new Array(count).fill(key)), { code: 'log-damaged' });
  } finally {
    await database.close();
    await removeFolder(folder);
  }
});

test('a range read returns its entries in order and up to the limit, however many there are', async () => {
  const folder = await scratchFolder();
  const database = await LevelDatabase.open(folder);
  try {
    const keys = Array.from({ length: 100 }, (_, n) => Buffer.of(1, n));
    await database.write(keys.map((key) => ({ type: 'put', key, value: key })));
    const range = { gte: keys[10]!, lt: keys[90]! };
    const inRange = keys.slice(10, 90);
    for (const limit of [0, 1, 50, 1000]) {
      assert.deepEqual(await database.values(range, limit), inRange.slice(0, limit));
      const reversed = await database.entries(range, limit, { reverse: true });
      assert.deepEqual(
        reversed.map(([key]) => key),
        inRange.toReversed().slice(0, limit),
      );
    }
  } finally {
    await database.close();
    await removeFolder(folder);
  }
});
