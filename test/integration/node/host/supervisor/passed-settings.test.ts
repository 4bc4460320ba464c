/** The settings file does not exist, so a process that starts successfully got its settings from the supervisor. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import pino from 'pino';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { createSupervisedProcess } from '#node/host/supervisor/supervised-process.ts';
import type { UnitMessage, UnitRequest } from '#node/host/supervisor/supervisor-link.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-given-'));
const settings = settingsSchema.parse({ data: folder });
const args = ['--config', join(folder, 'missing.yaml')];
after(() => rmSync(folder, { recursive: true }));

describe('the settings that the supervisor has just read', () => {
  it('are passed to the first run of a child, and the next run reads the file', async (t) => {
    const exits: { code: number | null }[] = [];
    const log = pino({}, { write: (line) => exits.push(JSON.parse(line)) });
    const child = createSupervisedProcess('fetch', { main: PROGRAM, args }, () => ({
      settings,
      layout: dataLayout(folder),
      log,
    }));
    t.after(() => child.stop());
    const start = child.start(settings);
    await start.settled;
    assert.equal(start.problem, null);
    process.kill(readLockHolder(folder, 'fetch')!.pid, 'SIGKILL');
    await until(
      () => exits.length > 1,
      30_000,
      () => 'the restarted process did not exit',
    );
    assert.equal(exits[1]?.code, 2);
  });

  it('are passed to a socket-activated service, which reports a clean exit', async (t) => {
    const path = join(folder, 'unit.sock');
    const server = createServer().listen(path);
    await once(server, 'listening');
    const { fd } = (server as unknown as { _handle: { fd: number } })._handle;
    const service = spawn(
      'sh',
      ['-c', 'LISTEN_PID=$$ exec "$@"', 'sh', process.execPath, PROGRAM, 'fetch', ...args],
      {
        stdio: ['ignore', 'ignore', 'inherit', fd],
        env: { ...process.env, SEALGATE_UNIT: 'fetch' },
      },
    );
    const ended = once(service, 'exit');
    const socket = connect(path);
    server.close(); // Before it can accept this connection itself.
    t.after(() => {
      socket.end();
      return ended;
    });
    socket.write(encodeFrame({ forwards: false, settings } satisfies UnitRequest));
    const exitCodes: number[] = [];
    const state = await new Promise((resolve) => {
      const onMessage = (message: UnitMessage): void => {
        if ('news' in message) resolve(message.news);
        if ('exitCode' in message) exitCodes.push(message.exitCode);
      };
      socket.on(
        'data',
        createFrameReader((message) => onMessage(message as UnitMessage)),
      );
    });
    assert.equal(state, 'ready');
    service.kill('SIGTERM');
    await once(socket, 'end');
    assert.deepEqual(exitCodes, [0]);
  });
});
