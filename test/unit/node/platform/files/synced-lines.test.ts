/** After a write fails on a full disk, later lines are written and no earlier line is torn. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { SyncedLines } from '#node/platform/files/synced-lines.ts';

it('accepts lines again once the cause of the failure is gone', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-lines-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'lines');
  const lines = new SyncedLines(path);
  mkdirSync(path); // Fails like a full disk, whichever user runs the test.
  await assert.rejects(lines.append({ n: 1 }), { code: 'EISDIR' });
  rmdirSync(path);
  writeFileSync(path, '{"n":'); // The partial line that reached the disk.
  await lines.append({ n: 2 });
  await lines.close();
  assert.deepEqual(new SyncedLines(path).read(), [{ n: 2 }]);
});
