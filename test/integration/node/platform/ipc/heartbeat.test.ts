/** A hung process is distinguished from a live one, although the kernel accepts connections for both. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { isAlive, isSilent } from '#node/platform/ipc/heartbeat.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { until } from '#test/support/gateway/until.ts';

const DEAD_AFTER_MS = 1200;
const HEARTBEAT_SCRIPT = `import { serveHeartbeat } from '#node/platform/ipc/heartbeat.ts'; await serveHeartbeat(process.argv[1], () => {});`;

it('a process counts as alive only while its event loop runs', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-pulse-'));
  const path = join(folder, 'pulse.sock');
  assert.equal(await isAlive(path), false);
  assert.equal(await isSilent(path, 0), false);
  const child = spawn(process.execPath, ['--input-type=module', '-e', HEARTBEAT_SCRIPT, path], {
    stdio: 'inherit',
  });
  t.after(() => {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });
  const waitForLiveness = (expected: boolean, deadAfterMs: number): Promise<void> =>
    until(
      async () => (await isAlive(path, deadAfterMs)) === expected,
      30_000,
      () => `the process does not count as ${expected ? 'alive' : 'dead'}`,
    );
  await waitForLiveness(true, DEAD_AFTER_MS);
  child.kill('SIGSTOP');
  await waitForLiveness(false, DEAD_AFTER_MS);
  assert.equal(await isListening({ path }), true);
  assert.equal(await isSilent(path, DEAD_AFTER_MS), true);
  child.kill('SIGCONT');
  await waitForLiveness(true, DEAD_AFTER_MS);
  child.kill('SIGKILL');
  await waitForLiveness(false, Number.POSITIVE_INFINITY);
});
