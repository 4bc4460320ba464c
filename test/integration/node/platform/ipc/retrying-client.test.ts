/** Closing an IPC client that retries its calls. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { createRetryingClient } from '#node/platform/ipc/retrying-client.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';

it('rejects pending and later calls once it is closed', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-ipc-'));
  const path = join(folder, 'test.sock');
  const slow = Promise.withResolvers();
  const server = await startIpcServer(path, { calls: { quick: () => 'done', slow: () => slow.promise } });
  t.after(async () => {
    slow.resolve(null);
    await server.close();
    rmSync(folder, { recursive: true });
  });
  const client = createRetryingClient(path, 60_000, (problem) => new Error(problem));
  const pending = client.call('slow', null);
  assert.equal(await client.call('quick', null), 'done');
  client.close();
  await assert.rejects(pending, /closed/);
  await assert.rejects(client.call('quick', null), /closed/);
});
