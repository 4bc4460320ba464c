/** The supervisor restores the shared settings in a folder that `web` can write to. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { pino } from 'pino';
import { serveRestarts } from '#node/host/supervisor/serve-restarts.ts';
import type { SupervisedProcess } from '#node/host/supervisor/supervised-process.ts';
import type { RestartReport } from '#node/host/supervisor/supervisor-client.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';

it('restores the shared settings without following a symbolic link', async (t) => {
  const data = mkdtempSync(join(tmpdir(), 'sealgate-rollback-'));
  const layout = dataLayout(data);
  const settings = settingsSchema.parse({ data });
  for (const folder of [layout.levels, dirname(layout.supervisorSocket)])
    mkdirSync(folder, { recursive: true });
  const other = join(data, 'other');
  writeFileSync(other, 'untouched');
  for (const path of [layout.sharedSettings, `${layout.sharedSettings}.rollback`]) symlinkSync(other, path);
  const failing = { isSupervised: () => false, stop: async () => {}, start: async () => 'port in use' };
  const server = await serveRestarts(
    { settings, layout, log: pino({ level: 'silent' }) },
    {
      processes: new Map([['receive', failing as unknown as SupervisedProcess]]),
      started: Promise.resolve(),
      readSettings: () => settings,
      useSettings: () => {},
    },
  );
  const client = createIpcClient(layout.supervisorSocket);
  t.after(async () => {
    client.close();
    await server.close();
    rmSync(data, { recursive: true });
  });
  const previous = { path: layout.sharedSettings, text: 'previous' };
  assert.equal((await client.call<RestartReport>('reload', { wayBack: previous })).undone, true);
  assert.deepEqual(
    [layout.sharedSettings, other].map((path) => readFileSync(path, 'utf8')),
    ['previous', 'untouched'],
  );
});
