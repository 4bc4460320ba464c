/**
 * The process of one backup as `web` holds it: a child, or in the Debian package a service with a user of its own, so that `web`
 * itself can read no key. The service gets two connections: one for messages, one for the octets.
 */
import { spawn } from 'node:child_process';
import { EventEmitter, on, once } from 'node:events';
import { rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { PassThrough, type Readable, type Writable } from 'node:stream';
import { setTimeout as wait } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { encodeFrame, frameReader } from '#node/platform/ipc/frame.ts';
import { connectToUnit, isPackaged } from '#node/platform/runtime/unit.ts';
import type { JobMessage, JobRequest } from './job-messages.ts';

const PROGRAM = fileURLToPath(new URL('./job.ts', import.meta.url));
/** A connection that comes while the service of the last backup is ending is closed unanswered. */
const TRIES = 20;
const AGAIN_MS = 250;

export interface JobProcess {
  readonly news: AsyncIterator<[JobMessage]>;
  readonly output: Readable;
  readonly input: Writable;
  /** Nothing of its test is left then. */
  end(): Promise<void>;
}

/** Of a test that a power cut has ended. The service's folder is cleared by systemd. */
export function clearJobFolder(data: string): void {
  if (!isPackaged()) rmSync(layoutOf(data).unpacked, { recursive: true, force: true });
}

export const jobProcess = (order: JobRequest, signal: AbortSignal): Promise<JobProcess> =>
  (isPackaged() ? jobUnit : jobChild)(order, signal);

async function jobChild(order: JobRequest, signal: AbortSignal): Promise<JobProcess> {
  const clear = () => rm(layoutOf(order.data).unpacked, { recursive: true, force: true });
  await clear();
  const child = spawn(process.execPath, ['--max-semi-space-size=4', PROGRAM], {
    stdio: ['pipe', 'pipe', 'inherit', 'ipc'],
    killSignal: 'SIGKILL',
    signal,
  });
  const gone = new Promise((resolve) =>
    child.once('exit', resolve).on('error', () => child.pid ?? resolve(null)),
  );
  const notification = on(child, 'message', { close: ['disconnect'] }) as AsyncIterator<[JobMessage]>;
  // At once: Node throws away the output of a child that has ended while nobody reads.
  const output = child.stdout!.on('readable', () => {});
  child.send(order, () => {}); // If it has died, the missing news say so.
  return {
    news: notification,
    output,
    input: child.stdin!,
    async end() {
      child.kill('SIGKILL');
      await gone;
      await clear();
    },
  };
}

async function jobUnit(order: JobRequest, signal: AbortSignal): Promise<JobProcess> {
  for (let tries = 0; tries < TRIES; tries += 1) {
    const emitter = new EventEmitter();
    const notification = on(emitter, 'news', { close: ['close'] }) as AsyncIterator<[JobMessage]>;
    const messages = await called();
    const bytes = await called();
    const end = async (): Promise<void> => {
      signal.removeEventListener('abort', end);
      messages.destroy();
      bytes.destroy();
    };
    signal.addEventListener('abort', end);
    // Each half for itself: who has read a socket to its end has closed it.
    const output = bytes.pipe(new PassThrough());
    bytes.on('close', () => output.end());
    messages.on(
      'data',
      frameReader((message) => emitter.emit('news', message)),
    );
    messages.on('end', () => messages.destroy()).on('close', () => emitter.emit('close'));
    messages.write(encodeFrame(order));
    if (!signal.aborted && !(await notification.next()).done)
      return { news: notification, output, input: bytes, end };
    await end();
    await wait(AGAIN_MS, null, { signal });
  }
  throw new BackupError('The service of the backup does not start. See journalctl -u sealgate-backup.');
}

async function called(): Promise<Socket> {
  const socket = connectToUnit('backup');
  await once(socket, 'connect').catch((error: Error) => {
    throw new BackupError(`The service of the backup cannot be started: ${error.message}`);
  });
  return socket.on('error', () => {}); // The close follows, and the missing news say so.
}
