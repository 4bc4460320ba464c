/** Processes that start long before `ledger` wait for it. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { dataLayout } from '#node/platform/config/layout.ts';
import { isAlive } from '#node/platform/ipc/heartbeat.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const WAIT_MS = 180_000;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-slow-ledger-'));
const children: ChildProcess[] = [];
let output = '';

after(async () => {
  const running = children.filter(({ exitCode }) => exitCode === null);
  await Promise.all(running.map((child) => child.kill('SIGKILL') && once(child, 'exit')));
  rmSync(folder, { recursive: true, force: true });
});

it('keys and protect log one line each, and start once the ledger is running', async () => {
  const file = join(folder, 'sealgate.yaml');
  writeFileSync(file, 'hostname: gateway.example.org\ndata: data\n');
  function startProcess(name: string): void {
    const child = spawn(process.execPath, [PROGRAM, 'run', name, '--config', file]);
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (piece: Buffer) => {
        output += piece.toString('utf8');
      });
    children.push(child);
  }
  const countWaitLines = (): number => output.match(/waiting for the event log/g)?.length ?? 0;
  const hasEnded = (): boolean => children.some(({ exitCode }) => exitCode !== null);
  startProcess('keys');
  startProcess('protect');
  await until(
    () => countWaitLines() === 2 || hasEnded(),
    WAIT_MS,
    () => output,
  );
  startProcess('ledger');
  startProcess('send');
  const { protectHeartbeatSocket } = dataLayout(join(folder, 'data'));
  await until(
    async () => hasEnded() || isAlive(protectHeartbeatSocket),
    WAIT_MS,
    () => output,
  );
  assert.equal(hasEnded(), false, output);
  assert.equal(countWaitLines(), 2, output);
});
