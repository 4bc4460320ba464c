/** The supervisor restores the previous settings if a process fails to start. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { pino } from 'pino';
import { guardDemoMode } from '#node/host/supervisor/demo-guard.ts';
import { PendingStart } from '#node/host/supervisor/pending-start.ts';
import { serveRestarts } from '#node/host/supervisor/serve-restarts.ts';
import { StartMonitor } from '#node/host/supervisor/start-monitor.ts';
import type { SupervisedProcess } from '#node/host/supervisor/supervised-process.ts';
import type { RestartReport } from '#node/host/supervisor/supervisor-client.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

function createLayout(t) {
  const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-rollback-')));
  t.after(() => rmSync(layout.root, { recursive: true }));
  for (const folder of [layout.levels, layout.spoolReady, dirname(layout.supervisorSocket)])
    mkdirSync(folder, { recursive: true });
  return layout;
}

/** Reloads on a gateway whose `receive` fails to start. */
async function reloadAndFail(context, supervisor, wayBack): Promise<RestartReport> {
  const start = new PendingStart('receive', () => null);
  start.fail('port in use');
  const failing = { isSupervised: () => false, stop: async () => {}, start: () => start };
  const server = await serveRestarts(
    { ...context, log: pino({ level: 'silent' }) },
    {
      processes: new Map([['receive', failing as unknown as SupervisedProcess]]),
      monitor: new StartMonitor(new Map()),
      started: Promise.resolve(),
      ...supervisor,
    },
  );
  const client = createIpcClient(context.layout.supervisorSocket);
  try {
    return await client.call<RestartReport>('reload', { wayBack });
  } finally {
    client.close();
    await server.close();
  }
}

it('restores the shared settings without following a symbolic link', async (t) => {
  const layout = createLayout(t);
  const settings = settingsSchema.parse({ data: layout.root });
  const other = join(layout.root, 'other');
  writeFileSync(other, 'untouched');
  for (const path of [layout.sharedSettings, `${layout.sharedSettings}.rollback`]) symlinkSync(other, path);
  const supervisor = { readSettings: () => settings, useSettings: () => {} };
  const previous = { path: layout.sharedSettings, text: 'previous' };
  assert.equal((await reloadAndFail({ settings, layout }, supervisor, previous)).undone, true);
  assert.deepEqual(
    [layout.sharedSettings, other].map((path) => readFileSync(path, 'utf8')),
    ['previous', 'untouched'],
  );
});

it('keeps the new settings instead of those of demo mode if real mail has arrived', async (t) => {
  const layout = createLayout(t);
  const path = join(layout.root, 'sealgate.yaml');
  const [demo, live] = [true, false].map((isDemo) => `data: ${layout.root}\ntryOut: ${isDemo}\n`);
  const readSettings = () => loadSettings(path, undefined);
  writeFileSync(path, demo);
  const settings = readSettings();
  writeFileSync(path, live);
  writeFileSync(join(layout.spoolReady, `${newSpoolId('gw', 1, Date.now())}.sgf`), '');
  const supervisor = { readSettings, useSettings: (next) => guardDemoMode(next, layout) };
  const { undone, failed } = await reloadAndFail({ settings, layout }, supervisor, { path, text: demo });
  assert.deepEqual(
    [undone, failed, readFileSync(path, 'utf8')],
    [false, [{ name: 'receive', problem: 'port in use' }], live],
  );
});
