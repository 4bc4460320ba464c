/** Lines that could not be written when there was no room: the next ones are, and nothing of before is torn. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { SyncedLines } from '#node/platform/files/synced-lines.ts';

it('takes lines again when what kept it from writing is gone', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-lines-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'lines');
  const lines = new SyncedLines(path);
  mkdirSync(path); // Fails as a full disk does, but for whoever runs the test.
  await assert.rejects(lines.append({ n: 1 }), { code: 'EISDIR' });
  rmdirSync(path);
  writeFileSync(path, '{"n":'); // What the disk had taken of it.
  await lines.append({ n: 2 });
  await lines.close();
  assert.deepEqual(new SyncedLines(path).read(), [{ n: 2 }]);
});
