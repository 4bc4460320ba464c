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
import { lastHolder } from '#node/host/supervisor/process-lock.ts';
import { supervisedProcess } from '#node/host/supervisor/supervised-process.ts';
import type { UnitMessage, UnitRequest } from '#node/host/supervisor/supervisor-link.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { encodeFrame, frameReader } from '#node/platform/ipc/frame.ts';
import { until } from '../../../../support/gateway/until.ts';
import { PROGRAM } from '../../../../support/program.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-given-'));
const settings = settingsSchema.parse({ data: folder });
const args = ['--config', join(folder, 'missing.yaml')];
after(() => rmSync(folder, { recursive: true }));

describe('the settings that the supervisor has just read', () => {
  it('are passed to the first run of a child, and the next run reads the file', async (t) => {
    const ends: { code: number | null }[] = [];
    const log = pino({}, { write: (line) => ends.push(JSON.parse(line)) });
    const kept = supervisedProcess('fetch', { main: PROGRAM, args }, () => ({
      settings,
      layout: layoutOf(folder),
      log,
    }));
    t.after(() => kept.stop());
    assert.equal(await kept.start(false, settings), null);
    process.kill(lastHolder(folder, 'fetch')!.pid, 'SIGKILL');
    await until(
      () => ends.length > 1,
      30_000,
      () => 'the second run has not missed the file',
    );
    assert.equal(ends[1]?.code, 2);
  });

  it('are passed to a socket-activated service', async (t) => {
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
    const news = await new Promise((resolve) => {
      const take = (told: UnitMessage): void => {
        if ('news' in told) resolve(told.news);
      };
      socket.on(
        'data',
        frameReader((told) => take(told as UnitMessage)),
      );
    });
    assert.equal(news, 'ready');
  });
});
