/** A process that hangs is told from one that lives, though the kernel accepts connections for both. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { lives } from '#node/platform/ipc/heartbeat.ts';
import { answers } from '#node/platform/ipc/is-listening.ts';
import { until } from '../../../../support/gateway/until.ts';

const DEAD_AFTER_MS = 1200;
const SERVE = `import { servePulse } from '#node/platform/ipc/heartbeat.ts'; await servePulse(process.argv[1], () => {});`;

it('lives while its event loop turns, and no longer', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-pulse-'));
  const path = join(folder, 'pulse.sock');
  assert.equal(await lives(path), false);
  const child = spawn(process.execPath, ['--input-type=module', '-e', SERVE, path], { stdio: 'inherit' });
  t.after(() => {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });
  const becomes = (isAlive: boolean, deadAfterMs: number): Promise<void> =>
    until(
      async () => (await lives(path, deadAfterMs)) === isAlive,
      30_000,
      () => `not ${isAlive}`,
    );
  await becomes(true, DEAD_AFTER_MS);
  child.kill('SIGSTOP');
  await becomes(false, DEAD_AFTER_MS);
  assert.equal(await answers({ path }), true);
  child.kill('SIGCONT');
  await becomes(true, DEAD_AFTER_MS);
  child.kill('SIGKILL');
  await becomes(false, Number.POSITIVE_INFINITY);
});
