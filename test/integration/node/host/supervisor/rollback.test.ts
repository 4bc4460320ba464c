/** The supervisor restores the previous settings if a process fails to start. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { pino } from 'pino';
import { guardDemoMode } from '#node/host/supervisor/demo-guard.ts';
import { PendingStart } from '#node/host/supervisor/pending-start.ts';
import { takeLock } from '#node/host/supervisor/process-lock.ts';
import { isProcessEnabled, PROCESS_NAMES, type ProcessName } from '#node/host/supervisor/process-table.ts';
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
async function reloadAndFail(context, supervisor, previousFile): Promise<RestartReport> {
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
    return await client.call<RestartReport>('reload', { wayBack: previousFile });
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
  assert.equal(readFileSync(layout.sharedSettings, 'utf8'), 'previous');
  assert.equal(readFileSync(other, 'utf8'), 'untouched');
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
  assert.equal(undone, false);
  assert.deepEqual(failed, [{ name: 'receive', problem: 'port in use' }]);
  assert.equal(readFileSync(path, 'utf8'), live);
});

/** A gateway whose processes are up, except for `down`, which also fails to start. */
async function serveGateway(t, down: ProcessName | null) {
  const layout = createLayout(t);
  const path = join(layout.root, 'sealgate.yaml');
  const writeSettings = (text: string) =>
    writeFileSync(path, `data: ${layout.root}\nwebmail: {builtIn: true}\n${text}`);
  writeSettings('');
  const readSettings = () => loadSettings(path, undefined);
  const reportStart = (name: ProcessName) => {
    const start = new PendingStart(name, () => null);
    start.noteReport(name === down ? { problem: 'broken' } : 'ready');
    return start;
  };
  const settings = readSettings();
  const createProcess = (name: ProcessName) => ({
    isSupervised: () => true,
    isUp: () => name !== down,
    canReload: () => name !== down,
    start: () => reportStart(name),
    reload: () => reportStart(name),
    stop: async () => {},
  });
  const enabled = PROCESS_NAMES.filter((name) => isProcessEnabled(name, settings, layout));
  const server = await serveRestarts(
    { settings, layout, log: pino({ level: 'silent' }) },
    {
      processes: new Map(enabled.map((name) => [name, createProcess(name)])),
      monitor: new StartMonitor(new Map()),
      started: Promise.resolve(),
      readSettings,
      useSettings() {},
    },
  );
  const client = createIpcClient(layout.supervisorSocket);
  t.after(() => {
    client.close();
    return server.close();
  });
  return {
    layout,
    path,
    writeSettings,
    reload: (previousFile?) => client.call<RestartReport>('reload', { wayBack: previousFile }),
  };
}

it('does not roll back a change for a process that was down anyway', async (t) => {
  const { path, writeSettings, reload } = await serveGateway(t, 'webmail');
  const text = readFileSync(path, 'utf8');
  writeSettings('send: {routes: [{domain: partner.example, host: mx.partner.example, tls: verified}]}');
  const { undone, failed, restarted } = await reload({ path, text });
  assert.deepEqual({ undone, failed, restarted }, { undone: false, failed: [], restarted: [] });
});

it('reports a process that is down at every plain reload', async (t) => {
  const { reload } = await serveGateway(t, 'keys');
  for (const attempt of ['first', 'second'])
    assert.deepEqual((await reload()).failed, [{ name: 'keys', problem: 'broken' }], attempt);
});

it('restarts a process that runs with an edit of the settings that has since been reverted', async (t) => {
  const { layout, reload } = await serveGateway(t, null);
  assert.deepEqual((await reload()).restarted, []);
  takeLock(layout.root, 'receive', true, 'the version with the edit');
  assert.deepEqual((await reload()).restarted, ['receive']);
});
