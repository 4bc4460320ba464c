/**
 * A data folder has one owner. A second one is refused and told who the first is, while mail keeps flowing.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { freePort } from '#test/support/free-port.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';
import { PROGRAM } from '#test/support/program.ts';

const RECOVERY_MS = 60_000; // Allows for a busy machine; it normally takes a second or two.

describe('a data folder with a running gateway', () => {
  let gateway: Gateway;
  let portalPort: number;
  let webPort: number;
  let messageCount = 0;
  let firstWebPid: number | undefined;
  const sealgate = (...args: string[]): SpawnSyncReturns<string> =>
    spawnSync(process.execPath, [PROGRAM, ...args], { encoding: 'utf8', timeout: 60_000 });
  const listProcesses = () => listChildren(gateway.process().pid ?? 0).sort((a, b) => a.pid - b.pid);
  const getPid = (name: string): number => listProcesses().find((p) => p.name === name)?.pid ?? 0;
  /** Asserts that another message gets through without any process having restarted. */
  const assertMailFlows = async (): Promise<void> => {
    const to = `ann-${++messageCount}@example.org`;
    const mail = `From: bob@example.net\r\nSubject: ${messageCount}\r\n\r\nHello.\r\n`;
    await submit(gateway.outsidePort, { from: 'bob@example.net', to: [to], mail });
    await gateway.arrival(to);
    assert.equal(gateway.delivered.filter(({ recipients }) => recipients.includes(to)).length, 1);
  };
  const listAlerts = async (): Promise<string[]> => {
    const overview = await gateway.admin.query<{ alarms: { code: string; facts: { name?: string } }[] }>(
      'status.overview',
    );
    return overview.alarms.map(({ code, facts }) => `${code} ${facts.name ?? ''}`.trim());
  };

  before(async () => {
    portalPort = await freePort();
    webPort = await freePort();
    const portOccupant = createServer();
    await new Promise<void>((resolve) => portOccupant.listen(webPort, '127.0.0.1', resolve));
    const settings = { portal: { port: portalPort }, web: { port: webPort } };
    gateway = await runGateway(settings, undefined, (root) => {
      // Free the admin port only after a start has failed on it.
      const pollTimer = setInterval(() => {
        const pid = readLockHolder(root, 'web')?.pid;
        firstWebPid ??= pid;
        if (pid === firstWebPid) return;
        clearInterval(pollTimer);
        portOccupant.close();
      }, 20);
    });
    await addOurDomain(gateway, 'example.org');
    await assertMailFlows();
  });
  after(() => gateway.remove());

  it('prints one working initial password, even if the admin port was in use at first', async () => {
    const signInLines = [...gateway.output().matchAll(/First sign-in: name (\S+), password (\S+)/g)];
    assert.equal(signInLines.length, 1, gateway.output());
    const [, name = '', password = ''] = signInLines[0] ?? [];
    const response = await webClient(`http://127.0.0.1:${webPort}`).signIn(name, password);
    assert.deepEqual(response.data, { kind: 'signed-in', name });
  });

  it('refuses a second start, and a second instance of any process, naming the first', async () => {
    const processesBefore = listProcesses();
    const supervisor = gateway.process().pid;
    const start = sealgate('start', '--config', gateway.settingsFile);
    assert.equal(start.status, 1, start.stderr);
    assert.match(start.stderr, new RegExp(`already runs .*process ${supervisor}, since 20.* UTC`));
    for (const name of ['keys', 'protect', 'send', 'portal']) {
      const second = sealgate('run', name, '--config', gateway.settingsFile);
      assert.equal(second.status, 1, second.stderr);
      assert.match(
        second.stderr,
        new RegExp(`process ${name} already runs .*process ${getPid(name)}, since`),
      );
    }
    assert.equal(sealgate('protect', '--config', gateway.settingsFile).status, 1);
    assert.deepEqual(listProcesses(), processesBefore);
    await assertMailFlows();
  });

  it('treats “sealgate keys” as the command that lists keys', async () => {
    const processesBefore = listProcesses();
    const created = sealgate('keys', 'create', 'ann@example.org', '--config', gateway.settingsFile);
    assert.equal(created.status, 0, created.stderr);
    const list = sealgate('keys', '--config', gateway.settingsFile);
    assert.equal(list.status, 0, list.stderr);
    assert.match(list.stdout, /ann@example\.org/);
    // Under systemd, the same command starts the process.
    const unit = 'export SYSTEMD_EXEC_PID=$$; exec "$0" node/main.ts keys --config "$1"';
    const second = spawnSync('/bin/sh', ['-c', unit, process.execPath, gateway.settingsFile], {
      encoding: 'utf8',
    });
    assert.match(second.stderr, /process keys already runs/);
    assert.deepEqual(listProcesses(), processesBefore);
    await assertMailFlows();
  });

  it('refuses to start a copy of the folder', () => {
    const copy = join(gateway.folder, 'copy');
    cpSync(gateway.layout.root, copy, { recursive: true, filter: (path) => !path.endsWith('.sock') });
    const start = sealgate('start', '--config', gateway.settingsFile, '--data', copy);
    assert.equal(start.status, 1, start.stderr);
    assert.match(start.stderr, new RegExp(`is a copy of .*process ${gateway.process().pid}`));
    rmSync(copy, { recursive: true });
  });

  it('recreates its sockets without a restart if they are removed', async () => {
    const processesBefore = listProcesses();
    const { keysSocket, ledgerSocket, fetchSocket, webSocket } = gateway.layout;
    const sockets = [keysSocket, `${keysSocket}.token`, ledgerSocket, fetchSocket, webSocket];
    for (const path of sockets) rmSync(path);
    await until(
      async () => (await listAlerts().catch(() => ['none'])).length === 0,
      RECOVERY_MS,
      () => gateway.output(),
    );
    assert.deepEqual(listProcesses(), processesBefore);
    await assertMailFlows();
  });

  it('raises an alert for each dead process, even if another program has taken its port', async () => {
    const portalPid = getPid('portal');
    const settings = readFileSync(gateway.settingsFile, 'utf8');
    // The restarted portal cannot read its settings, so it stays down until they are fixed.
    writeFileSync(gateway.settingsFile, `${settings}\nnonsense: true\n`);
    process.kill(portalPid, 'SIGKILL');
    process.kill(getPid('fetch'), 'SIGKILL');
    const portalPortOccupant = createServer();
    await until(
      async () => (await listAlerts()).includes('process-down portal'),
      RECOVERY_MS,
      () => gateway.output(),
    );
    await new Promise<void>((resolve) => portalPortOccupant.listen(portalPort, '127.0.0.1', resolve));
    const alerts = await listAlerts();
    assert.ok(alerts.includes('process-down portal'), alerts.join());
    assert.ok(alerts.includes('process-down fetch'), alerts.join());
    const ready = (await (await fetch(`http://127.0.0.1:${webPort}/readyz`)).json()) as { alarms: string[] };
    assert.ok(ready.alarms.includes('process-down'));
    assert.equal(sealgate('status', '--data', gateway.layout.root).status, 1);
    await new Promise((resolve) => portalPortOccupant.close(resolve));
    writeFileSync(gateway.settingsFile, settings);
    await until(
      async () => (await listAlerts()).length === 0,
      RECOVERY_MS,
      () => gateway.output(),
    );
    const { status } = await gateway.admin.query<{ status: GatewayStatus }>('status.overview');
    assert.ok(status.processes.some(({ name, state }) => name === 'portal' && state === 'ready'));
  });

  it('does not mistake a socket path that is too long for another owner', () => {
    const { status, stdout, stderr } = sealgate('start', '--data', join(gateway.folder, 'long'.repeat(25)));
    assert.equal(status, 2);
    assert.match(stdout + stderr, /\.sock is longer than 108 bytes\. Use a data folder with a shorter path/);
  });

  it('starts again after a kill, even while old processes are exiting or a process ID has been reused', async () => {
    const oldPids = listProcesses().map(({ pid }) => pid);
    await gateway.stop('SIGKILL');
    for (const name of ['start', 'keys']) {
      const path = join(gateway.layout.processLocks, `${name}.json`);
      // This process ID now belongs to another process.
      writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), pid: process.pid }));
    }
    await gateway.start();
    assert.ok(listProcesses().every(({ pid }) => !oldPids.includes(pid)));
    await assertMailFlows();
    assert.equal(gateway.delivered.length, messageCount);
  });
});
