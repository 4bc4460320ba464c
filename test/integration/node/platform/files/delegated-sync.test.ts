/** What an unconfined process syncs for a confined one, and how it reports a failure. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { createSyncHandler } from '#node/platform/files/delegated-sync.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-sync-'));
const spool = join(root, 'spool');
mkdirSync(spool);
after(() => rmSync(root, { recursive: true }));

async function sync(path: string): Promise<string> {
  const result = await createSyncHandler([spool])({ path, syscall: 'fsync' });
  return result === 'synced' ? result : `${result.syscall ?? 'refused'} ${result.code}`;
}

it('syncs an allowed folder and its files', async () => {
  writeFileSync(join(spool, 'message'), 'x');
  assert.equal(await sync(spool), 'synced');
  assert.equal(await sync(join(spool, 'message')), 'synced');
});

it('rejects other paths, whether or not they exist', async () => {
  for (const path of [root, `${spool}/..`, `${spool}-other`, `${spool}/../missing`])
    assert.equal(await sync(path), 'refused EACCES', path);
});

it('names the system call that failed, and does not hang on a FIFO', async () => {
  execFileSync('mkfifo', [join(spool, 'fifo')]);
  assert.equal(await sync(join(spool, 'missing')), 'open ENOENT');
  assert.equal(await sync(join(spool, 'fifo')), 'fsync EINVAL');
});
