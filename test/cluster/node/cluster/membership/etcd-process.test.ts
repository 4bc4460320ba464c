/**
 * A real etcd member outlives the gateway that started it, and is adopted by the next one.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import {
  type EtcdCommand,
  ensureEtcd,
  findEtcdPid,
  lastEtcdLogLine,
  stopEtcd,
} from '#node/cluster/membership/etcd/etcd-process.ts';
import { ETCD } from '#test/support/consensus/etcd/etcd-members.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';

const GRACE_MS = 10_000;

describe("an etcd member's process", () => {
  let folder: string;
  let command: EtcdCommand;
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'sealgate-member-'));
    const [client, peer] = (await Promise.all([freePort(), freePort()])).map(
      (port) => `http://127.0.0.1:${port}`,
    ) as [string, string];
    command = {
      binary: ETCD,
      args: [
        '--data-dir',
        join(folder, 'data'),
        '--logger',
        'zap',
        '--log-outputs',
        'stderr',
        '--listen-client-urls',
        client,
        '--advertise-client-urls',
        client,
        '--listen-peer-urls',
        peer,
        '--initial-advertise-peer-urls',
        peer,
        '--initial-cluster',
        `default=${peer}`,
      ],
      environment: {},
      folder: join(folder, 'run'),
    };
  });
  after(async () => {
    await stopEtcd(command.folder, GRACE_MS);
    rmSync(folder, { recursive: true, force: true });
  });
  const readLog = (): string => readFileSync(join(command.folder, 'etcd.log'), 'utf8');
  const waitForLeadership = (): Promise<void> =>
    until(() => readLog().includes('became leader'), 60_000, readLog);

  it('survives when the gateway that started it is killed, and the next gateway adopts it', async () => {
    const gateway = spawn(
      process.execPath,
      [join(import.meta.dirname, 'child-gateway.ts'), JSON.stringify(command)],
      {
        stdio: 'ignore',
      },
    );
    const died = new Promise((resolve) => gateway.once('exit', resolve));
    await until(
      () => findEtcdPid(command.folder) !== null,
      60_000,
      () => 'not started',
    );
    gateway.kill('SIGKILL');
    await died;
    const pid = findEtcdPid(command.folder);
    await waitForLeadership();
    assert.deepEqual(await ensureEtcd(command), { pid, adopted: true });
    assert.equal(statSync(command.folder).mode & 0o777, 0o700);
  });

  it('inherits no process group, session or environment from the gateway', () => {
    const pid = findEtcdPid(command.folder)!;
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const [, , group, session] = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .map(Number);
    assert.equal(group, pid);
    assert.equal(session, pid);
    assert.equal(readFileSync(`/proc/${pid}/environ`, 'utf8'), '');
  });

  it('reports the cause when it exits immediately', async () => {
    const secondFolder = join(folder, 'second');
    const args = command.args.map((word) => (word === join(folder, 'data') ? join(folder, 'data2') : word));
    await ensureEtcd({ ...command, args, folder: secondFolder });
    await until(
      () => findEtcdPid(secondFolder) === null,
      60_000,
      () => lastEtcdLogLine(secondFolder),
    );
    assert.match(lastEtcdLogLine(secondFolder), /address already in use/);
    assert.ok(!lastEtcdLogLine(secondFolder).includes('{'));
  });

  it('stops on request, and can be started again', async () => {
    const previousPid = findEtcdPid(command.folder);
    assert.equal(await stopEtcd(command.folder, GRACE_MS), true);
    assert.equal(findEtcdPid(command.folder), null);
    assert.equal(await stopEtcd(command.folder, GRACE_MS), false);
    const { pid, adopted } = await ensureEtcd(command);
    assert.equal(adopted, false);
    assert.notEqual(pid, previousPid);
  });

  it('is not confused with another process that has reused its PID', async () => {
    const pid = findEtcdPid(command.folder)!;
    const file = join(command.folder, 'etcd.pid');
    const original = readFileSync(file, 'utf8');
    writeFileSync(file, `${pid} 1\n`);
    assert.equal(findEtcdPid(command.folder), null);
    writeFileSync(file, original);
    assert.equal(findEtcdPid(command.folder), pid);
  });

  it('fails with ENOENT when the program does not exist', async () => {
    const missingProgram = { ...command, binary: '/nonexistent/etcd', folder: join(folder, 'none') };
    await assert.rejects(ensureEtcd(missingProgram), { code: 'ENOENT' });
    assert.equal(findEtcdPid(missingProgram.folder), null);
  });
});
