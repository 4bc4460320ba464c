/**
 * Starts a session process in advance, because loading its code takes longer than the rest of a sign-in. It may access
 * only its own folders, where a symbolic link to its mailbox's files is created once it has a mailbox.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { permissionArguments } from '#node/platform/config/permission-arguments.ts';
import { createSyncHandler } from '#node/platform/files/delegated-sync.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { serveChild } from '#node/platform/ipc/parent-calls.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { UNIT_VARIABLE } from '#node/platform/runtime/unit.ts';
import type { SessionCalls, SessionConfig, SessionStartCalls } from './session/session-calls.ts';

const PROGRAM = fileURLToPath(new URL('./session/session-process.ts', import.meta.url));
const READY_TIMEOUT_MS = 15_000;
/** Enough for a mailbox of 10,000 messages, and makes V8 retain less garbage. */
const HEAP_FLAGS = ['--max-semi-space-size=2', '--max-old-space-size=512'];

export interface SessionChild {
  readonly id: string;
  readonly child: ChildProcess;
  readonly socket: string;
  /** The folder for the partner's uploads. */
  readonly uploadFolder: string;
  /**
   * Resolves once the session is listening. `folder` holds the mailbox's sealed files, and `calls` are the calls that
   * it may make from now on.
   */
  begin(
    config: Omit<SessionConfig, 'id' | 'socket' | 'folder' | 'uploadFolder'>,
    folder: string,
    calls: SessionCalls,
  ): Promise<void>;
}

export function startSessionChild({ settings, layout, log }: ProcessContext): SessionChild {
  const id = randomBytes(8).toString('hex');
  const sessionFolder = join(layout.webmailSessions, id);
  const socket = join(sessionFolder, 's');
  const messagesLink = join(sessionFolder, 'letters');
  const uploadFolder = join(layout.webmailDrafts, id);
  const permissions = permissionArguments(settings, {
    read: [],
    write: [],
    folders: [sessionFolder, uploadFolder],
    mustExist: [],
  });
  const child = spawn(process.execPath, [...HEAP_FLAGS, ...permissions, PROGRAM], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    env: {
      NODE_NO_WARNINGS: '1',
      SEALGATE_LOG_LEVEL: process.env.SEALGATE_LOG_LEVEL,
      MALLOC_ARENA_MAX: '2',
      [UNIT_VARIABLE]: process.env[UNIT_VARIABLE],
    },
  });
  const startConfig = Promise.withResolvers<SessionConfig>();
  const handlers: SessionStartCalls = {
    start: () => startConfig.promise,
    sync: createSyncHandler([uploadFolder]),
  };
  serveChild<SessionStartCalls>(child, handlers, (error, method) =>
    log.error({ method, error: error.message }, 'call from a session process failed'),
  );
  child.once('error', (error) => log.error({ error: error.message }, 'cannot start a session process'));
  child.once('exit', () => {
    for (const folder of [sessionFolder, uploadFolder]) rmSync(folder, { recursive: true, force: true });
  });
  return {
    id,
    child,
    socket,
    uploadFolder,
    begin(config, folder, calls) {
      mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
      symlinkSync(folder, messagesLink);
      Object.assign(handlers, calls);
      startConfig.resolve({ ...config, id, socket, uploadFolder, folder: messagesLink });
      return waitUntilReady(child);
    },
  };
}

function waitUntilReady(child: ChildProcess): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const onMessage = (message: unknown): void => {
    if (message === 'ready') resolve();
  };
  const onExit = (): void => reject(new Error('session process exited during start-up'));
  child.on('message', onMessage).once('exit', onExit);
  if (child.exitCode !== null || child.signalCode !== null) onExit();
  return withTimeout(promise, READY_TIMEOUT_MS, () => {
    child.kill();
    throw new Error('session process did not start in time');
  }).finally(() => child.off('message', onMessage));
}
