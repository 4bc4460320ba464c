/** The receive process as a separate program under the permission model, as the supervisor starts it. */

import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { receivePermissions } from '#node/mail/receive/permissions.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { freePort } from '#test/support/free-port.ts';
import { startSyncService } from '#test/support/node/host/sync-service.ts';
import { PROGRAM } from '#test/support/program.ts';
import type { SpoolFolder } from './running-receive.ts';

export interface ChildReceive {
  readonly port: number;
  /** The ID of the process, or of the program that runs it. */
  readonly pid: number;
  /** Lines of its log. */
  readonly log: string[];
  readonly syncService: Awaited<ReturnType<typeof startSyncService>>;
  readonly gone: Promise<void>;
  /** Sends the signal to the process itself and waits until it is gone. */
  end(signal: NodeJS.Signals): Promise<void>;
}

/** Node's arguments for the process: permissions, and the settings file that names the folder. */
export function receiveArguments(folder: SpoolFolder, port: number, freeBytesMin = 0): string[] {
  const config = join(folder.root, 'sealgate.yaml');
  const listener = `{ name: inside, port: ${port}, zone: inside }`;
  writeFileSync(
    config,
    `hostname: gateway.test.example\ndata: ${folder.root}\nreceive:\n  freeBytesMin: ${freeBytesMin}\n  listeners: [${listener}]\n`,
  );
  const settings = loadSettings(config, undefined);
  return [...receivePermissions(settings, folder.layout), PROGRAM, 'receive', '--config', config];
}

export interface ChildOptions {
  /** A program that runs Node, such as strace with its arguments. It also runs the sync service. */
  readonly before?: readonly string[];
  readonly freeBytesMin?: number;
  /** The size of the thread pool, which runs the syncs. */
  readonly threads?: number;
}

const running = new Set<ChildReceive>();
/** For `after`, so that a failed test leaves no process behind. */
export async function endAllChildren(): Promise<void> {
  await Promise.all([...running].map((receive) => receive.end('SIGKILL')));
}

export async function childReceive(
  folder: SpoolFolder,
  { before = [], freeBytesMin = 0, threads = 16 }: ChildOptions = {},
): Promise<ChildReceive> {
  mkdirSync(folder.layout.trace, { recursive: true });
  const port = await freePort();
  const command = [...before, process.execPath, ...receiveArguments(folder, port, freeBytesMin)];
  const env = {
    ...process.env,
    UV_THREADPOOL_SIZE: String(threads),
    NODE_NO_WARNINGS: '1',
    NODE_TEST_CONTEXT: undefined,
  };
  const syncService = await startSyncService(folder.root, before, env);
  const child = spawn(command[0]!, command.slice(1), { stdio: ['ignore', 'ignore', 'pipe'], env });
  const log: string[] = [];
  const gone = new Promise<void>((resolve) => child.once('exit', () => resolve(syncService.stop())));
  await new Promise<void>((resolve, reject) => {
    child.once('exit', (code) => reject(new Error(`receive ended with ${code}: ${log.join('\n')}`)));
    let text = '';
    child.stderr!.on('data', (chunk) => {
      text += chunk;
      const lines = text.split('\n');
      text = lines.pop()!;
      log.push(...lines);
      if (lines.some((line) => line.includes('"msg":"listening"'))) resolve();
    });
  });
  const receive: ChildReceive = {
    port,
    pid: child.pid!,
    log,
    syncService,
    gone,
    async end(signal) {
      if (child.exitCode !== null || child.signalCode !== null) return gone;
      const own = child.pid!;
      const below = before.length > 0 ? readFileSync(`/proc/${own}/task/${own}/children`, 'utf8').trim() : '';
      process.kill(below ? Number(below) : own, signal);
      await gone;
    },
  };
  running.add(receive);
  void gone.then(() => running.delete(receive));
  return receive;
}
