/** A gateway without its supervisor: a service manager starts each process with `sealgate run`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { it } from 'node:test';
import { buildPermissionArgs, isUp, type ProcessName } from '#node/host/supervisor/process-table.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const ALICE = 'alice@example.org';
const WAIT_MS = 60_000;

for (const isConfined of [false, true]) {
  it(`delivers mail ${isConfined ? 'with' : 'without'} permission options in the units`, async () => {
    await using cleanup = new AsyncDisposableStack();
    const gateway = cleanup.adopt(await runGateway(), (running) => running.remove());
    await addOurDomain(gateway, 'example.org');
    await gateway.stop();
    const settings = loadSettings(gateway.settingsFile, undefined);
    let output = '';

    function startUnit(name: ProcessName): void {
      const options = isConfined ? buildPermissionArgs(name, settings, gateway.layout) : [];
      const unit = spawn(
        process.execPath,
        [...options, PROGRAM, 'run', name, '--config', gateway.settingsFile],
        {
          stdio: ['ignore', 'ignore', 'pipe'],
          env: { ...process.env, SEALGATE_LOG_LEVEL: 'warn' },
        },
      );
      unit.stderr.on('data', (chunk) => {
        output += chunk;
      });
      const exited = once(unit, 'exit');
      cleanup.defer(async () => {
        unit.kill('SIGKILL');
        await exited;
      });
    }

    startUnit('receive');
    if (isConfined)
      await until(
        () => output.includes('waiting for the sync service'),
        WAIT_MS,
        () => output,
      );
    for (const name of ['send', 'protect', 'keys', 'validate', 'fetch', 'ledger'] as const) startUnit(name);
    for (const name of ['receive', 'protect'] as const)
      await until(
        () => isUp(name, settings, gateway.layout),
        WAIT_MS,
        () => output,
      );

    for (const lines of [1, 50_000]) {
      const subject = `Subject: ${lines} lines`;
      const mail = `From: bob@partner.example\r\n${subject}\r\n\r\n${'A line of text.\r\n'.repeat(lines)}`;
      assert.match(
        await submit(gateway.outsidePort, { from: 'bob@partner.example', to: [ALICE], mail }),
        /^250 /,
      );
      await gateway.arrival(ALICE, ({ text }) => text.includes(subject));
    }
  });
}
