/** The send process as the supervisor starts it: a child under the permission model, with a settings file. */

import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sendPermissions } from '#node/mail/send/permissions.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { startSyncService } from '#test/support/node/host/sync-service.ts';
import { PROGRAM } from '#test/support/program.ts';
import type { Route, SendFolder } from './running-send.ts';

export interface SendChild {
  readonly pid: number;
  /** Resolves with the signal or the exit code. */
  readonly ended: Promise<string>;
  kill(signal: NodeJS.Signals): Promise<string>;
  stopSyncService(): Promise<void>;
  /** Its peak memory use. */
  peakBytes(): number;
}

export function writeSettings(folder: SendFolder, routes: readonly Route[], send: object = {}): string {
  const path = join(folder.root, 'sealgate.yaml');
  writeFileSync(path, JSON.stringify({ data: folder.root, send: { routes, ...send } })); // JSON is YAML.
  return path;
}

/** Resolves when it reports that it is ready. */
export async function sendChild(folder: SendFolder, settingsFile: string): Promise<SendChild> {
  const settings = loadSettings(settingsFile, undefined);
  const args = [...sendPermissions(settings, folder.layout), PROGRAM, 'send', '--config', settingsFile];
  const syncService = await startSyncService(folder.root);
  const child: ChildProcess = spawn(process.execPath, args, {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    env: { ...process.env, SEALGATE_LOG_LEVEL: 'fatal', NODE_NO_WARNINGS: '1' },
  });
  const ended = new Promise<string>((resolve) => {
    child.once('exit', (code, signal) => resolve(signal ?? String(code)));
  }).finally(() => syncService.stop());
  const ready = new Promise<void>((resolve) => child.once('message', () => resolve()));
  await Promise.race([
    ready,
    ended.then((status) => Promise.reject(new Error(`ended before it was ready: ${status}`))),
  ]);
  const pid = child.pid as number;
  return {
    pid,
    ended,
    stopSyncService: syncService.stop,
    kill(signal) {
      child.kill(signal);
      return ended;
    },
    peakBytes() {
      const peak = /^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
      return Number(peak?.[1]) * 1024;
    },
  };
}
