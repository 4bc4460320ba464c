import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { isLocked, takeLock } from '#node/host/supervisor/process-lock.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

it('SIGTERM during start-up stops every process before the supervisor exits', async (t) => {
  const data = mkdtempSync(join(tmpdir(), 'sealgate-stop-'));
  t.after(() => rmSync(data, { recursive: true }));
  const config = join(data, 'sealgate.yaml');
  const listeners = [{ name: 'inside', address: '127.0.0.1', port: await freePort(), zone: 'inside' }];
  writeFileSync(config, JSON.stringify({ data, receive: { listeners }, web: { port: await freePort() } }));
  // The ledger waits for this lock, so the start cannot finish.
  assert.ok(takeLock(data, 'ledger', true));
  const supervisor = spawn(process.execPath, [PROGRAM, 'start', '--config', config], { stdio: 'ignore' });
  t.after(() => supervisor.kill('SIGKILL'));
  await until(
    () => isLocked(data, 'protect'),
    60_000,
    () => 'protect has not started',
  );

  supervisor.kill('SIGTERM');
  assert.deepEqual(await once(supervisor, 'exit'), [0, null]);
  assert.deepEqual(
    PROCESS_NAMES.filter((name) => name !== 'ledger' && isLocked(data, name)),
    [],
  );
});
