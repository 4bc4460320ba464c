/**
 * The supervisor with a stand-in for a gateway's process, which behaves as its first argument says. The test's clock
 * drives the supervisor's checks, so that minutes pass in moments.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pino } from 'pino';
import { PendingStart } from '#node/host/supervisor/pending-start.ts';
import type { ProcessName } from '#node/host/supervisor/process-table.ts';
import { StartMonitor } from '#node/host/supervisor/start-monitor.ts';
import { formatProgress } from '#node/host/supervisor/start-progress.ts';
import { createSupervisedProcess } from '#node/host/supervisor/supervised-process.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { until } from '#test/support/gateway/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-slow-start-'));
after(() => rmSync(folder, { recursive: true }));
const main = join(folder, 'process.mjs');
writeFileSync(
  main,
  `import { defineProgram } from ${JSON.stringify(import.meta.resolve('#node/host/supervisor/run-process.ts'))};
import { SettingsError } from ${JSON.stringify(import.meta.resolve('#node/platform/config/settings-error.ts'))};
import { reportStartProgress } from ${JSON.stringify(import.meta.resolve('#node/platform/runtime/start-status.ts'))};
import { createLedgerClient } from ${JSON.stringify(import.meta.resolve('#node/storage/ledger/client.ts'))};
const [name, behaviour, ...args] = process.argv.slice(2);
const forever = () => new Promise(() => setInterval(() => {}, 1e6));
const starts = {
  hang() {
    reportStartProgress(() => 'copied 1 of 9 events');
    return forever();
  },
  compute() {
    reportStartProgress(() => 'computing');
    for (;;);
  },
  crash: () => Promise.reject(new Error('the disk is on fire')),
  die: () => process.kill(process.pid, 'SIGKILL'),
  refuse: () => Promise.reject(new SettingsError('web.port: in use')),
  needLedger: ({ layout }) => createLedgerClient(layout.ledgerSocket, 0).head(),
  reload: () => ({
    stop: async () => {},
    reload: async ({ hostname }) => hostname === 'good.example' || Promise.reject(new Error('bad name')),
  }),
};
await defineProgram(name, async () => ({ start: async (context) => starts[behaviour](context) }))(args);`,
);

function launch(t, behaviours: Partial<Record<ProcessName, string>>) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const data = mkdtempSync(join(folder, 'data-'));
  const settings = settingsSchema.parse({ data });
  const context = { settings, layout: dataLayout(data), log: pino({ level: 'silent' }) };
  const processes = new Map(
    Object.entries(behaviours).map(([name, behaviour]) => [
      name as ProcessName,
      createSupervisedProcess(
        name as ProcessName,
        { main, args: [behaviour, '--data', data] },
        () => context,
      ),
    ]),
  );
  t.after(() => Promise.all([...processes.values()].map((child) => child.stop())));
  const monitor = new StartMonitor(processes);
  const starts = [...processes.values()].map((child) => child.start());
  const waitForProgress = (line: string) =>
    until(
      () => formatProgress(monitor.listProgress()) === line,
      60_000,
      () => formatProgress(monitor.listProgress()),
    );
  async function advanceSeconds(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      t.mock.timers.tick(1000);
      await nextTurn();
    }
  }
  return {
    settings,
    processes,
    monitor,
    starts,
    failures: monitor.waitFor(starts),
    waitForProgress,
    advanceSeconds,
  };
}

it('keeps waiting for a process that is busy, and for another that depends on it', async (t) => {
  const { monitor, waitForProgress, advanceSeconds } = launch(t, {
    ledger: 'compute',
    validate: 'needLedger',
  });
  const line = 'Starting ledger (computing); validate (waiting for the event log)';
  await waitForProgress(line);
  await advanceSeconds(600);
  assert.equal(formatProgress(monitor.listProgress()), line);
});

it('gives up on a process that does nothing, and says how far it got', async (t) => {
  const { starts, failures, waitForProgress, advanceSeconds } = launch(t, { ledger: 'hang' });
  await waitForProgress('Starting ledger (copied 1 of 9 events)');
  await advanceSeconds(100);
  assert.equal(starts[0].problem, undefined);
  process.kill(starts[0].getPid()!, 'SIGSTOP');
  await until(
    () => advanceSeconds(1).then(() => starts[0].problem !== undefined),
    60_000,
    () => 'the hang is not noticed',
  );
  process.kill(starts[0].getPid()!, 'SIGCONT');
  assert.deepEqual(await failures, [
    { name: 'ledger', problem: 'It has done nothing for 2 minutes (copied 1 of 9 events).' },
  ]);
});

it('names the cause of a crash loop', async (t) => {
  assert.deepEqual(await launch(t, { fetch: 'crash', render: 'die' }).failures, [
    { name: 'fetch', problem: 'It crashed 3 times while starting: the disk is on fire' },
    { name: 'render', problem: 'It crashed 3 times while starting: it was killed by SIGKILL' },
  ]);
});

it('gives up on a process that exits 20 times while waiting, although it reports progress in between', () => {
  const start = new PendingStart('web', () => null);
  for (let run = 0; run < 20; run++) {
    assert.equal(start.problem, undefined);
    start.noteReport({ status: { text: `read ${run} events`, isWaiting: false } });
    start.noteReport({ status: { text: 'waiting for the keys', isWaiting: true } });
    start.noteExit({ code: 1 });
  }
  assert.equal(start.problem, 'It is still waiting for the keys.');
});

it('does not wait for a process whose ledger has failed', async (t) => {
  const { failures, waitForProgress, advanceSeconds } = launch(t, {
    ledger: 'refuse',
    validate: 'needLedger',
  });
  await waitForProgress('Starting validate (waiting for the event log)');
  await advanceSeconds(1);
  assert.deepEqual(await failures, [
    { name: 'ledger', problem: 'web.port: in use' },
    { name: 'validate', problem: 'It is waiting for the event log, and ledger has failed to start.' },
  ]);
});

it('passes new settings to a running process, and reports those that it rejects', async (t) => {
  const { settings, processes, monitor, failures } = launch(t, { fetch: 'reload' });
  const child = processes.get('fetch')!;
  assert.equal(child.canReload(settings), false);
  assert.deepEqual(await failures, []);
  const pid = child.getPid();
  const reload = (hostname: string) => monitor.waitFor([child.reload({ ...settings, hostname })]);
  assert.deepEqual(await reload('bad.example'), [{ name: 'fetch', problem: 'bad name' }]);
  assert.deepEqual(await reload('good.example'), []);
  assert.equal(child.canReload(settings), true);
  assert.equal(child.getPid(), pid);
});
