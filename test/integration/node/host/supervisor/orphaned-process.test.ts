/** The settings file is a FIFO, which holds the process in the middle of its start-up while its supervisor is killed. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { isLocked, readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { SUPERVISOR_VARIABLE } from '#node/platform/runtime/started-by.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const SUPERVISOR = `require('node:child_process').spawn(process.execPath, process.argv.slice(1), {
  stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  env: { ...process.env, ${SUPERVISOR_VARIABLE}: process.pid },
})`;

it('a process whose supervisor dies during start-up exits, and does not block the next start', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-orphan-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const data = join(folder, 'data');
  const config = join(folder, 'sealgate.yaml');
  execFileSync('mkfifo', [config]);
  const supervisor = spawn(process.execPath, ['-e', SUPERVISOR, PROGRAM, 'fetch', '--config', config], {
    stdio: 'inherit',
  });

  const settings = await open(config, 'w');
  supervisor.kill('SIGKILL');
  await once(supervisor, 'exit');
  await settings.writeFile(`data: ${data}\n`);
  await settings.close();

  await until(
    () => readLockHolder(data, 'fetch') !== null && !isLocked(data, 'fetch'),
    60_000,
    () => 'the process is still running',
  );
  assert.equal(readLockHolder(data, 'fetch')?.supervised, true);
});
