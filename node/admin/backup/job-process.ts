/**
 * Starts a backup process (job.ts) for `web`, and relays its encrypted output. The process is a child or, in the Debian
 * package, a service with its own user, so that `web` itself cannot read any key. The service gets two connections: one
 * for messages and one for data.
 */
import { spawn } from 'node:child_process';
import { EventEmitter, on, once } from 'node:events';
import { rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { PassThrough, type Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { RestoreTestResult } from '#domain/admin/backup/backup-run.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';
import { connectToUnit, isPackaged } from '#node/platform/runtime/unit.ts';

const PROGRAM = fileURLToPath(new URL('./job.ts', import.meta.url));
/** A connection made while the previous backup's service is still exiting is closed without a response. */
const ATTEMPTS_MAX = 20;
const RETRY_MS = 250;

export interface JobRequest {
  readonly data: string;
  /** Null in demo mode without a settings file. */
  readonly settingsFile: string | null;
  readonly name: string;
  readonly madeAtMs: number;
  readonly publicKeys: readonly string[];
}

/** The encrypted data travels separately, over pipes. */
export type JobMessage =
  /** Sent only by the systemd service, to acknowledge the request. */
  | { readonly kind: 'started' }
  /** The whole backup has been written to standard output, which is now closed. */
  | { readonly kind: 'written' }
  /** The restore test has passed. */
  | { readonly kind: 'tested'; readonly result: RestoreTestResult }
  | { readonly kind: 'problem'; readonly problem: string };

interface JobProcess {
  readonly events: AsyncIterator<[JobMessage]>;
  readonly output: Readable;
  readonly input: Writable;
  /** Stops the process and removes the files of its restore test. */
  end(): Promise<void>;
}

/** Removes what a restore test left behind after a power failure. For the service, systemd does this. */
export function clearJobFolder(data: string): void {
  if (!isPackaged()) rmSync(dataLayout(data).unpackedBackup, { recursive: true, force: true });
}

export interface BackupJob {
  /** Streams the encrypted backup. Finishes without an error only if the backup is complete. */
  streamBackup(): AsyncIterable<Uint8Array>;
  /** Restores the backup, as fetched from the store, into a scratch folder. */
  testRestore(stored: AsyncIterable<Uint8Array>): Promise<RestoreTestResult>;
  /** Stops the process and removes the scratch folder. */
  end(): Promise<void>;
}

export async function startJob(request: JobRequest, signal: AbortSignal): Promise<BackupJob> {
  const { events, output, input, end } = await (isPackaged() ? startUnit : spawnChild)(request, signal);

  async function nextMessage(): Promise<JobMessage> {
    const [message] = ((await events.next()).value ?? []) as [JobMessage?];
    if (!message) throw new BackupError('The backup process exited early. See the log of the web process.');
    if (message.kind === 'problem') throw new BackupError(message.problem);
    return message;
  }

  return {
    async *streamBackup() {
      yield* output;
      await nextMessage();
    },
    async testRestore(stored) {
      let storeError: unknown = null;
      async function* trackErrors(): AsyncGenerator<Uint8Array> {
        try {
          for await (const chunk of stored) yield chunk;
        } catch (error) {
          if (error instanceof BackupError) storeError = error;
          throw error;
        }
      }
      // The pipe breaks if the process finds a fault, which it then reports in a message.
      await pipeline(trackErrors(), input).catch(() => {});
      if (storeError) throw storeError;
      const message = await nextMessage();
      if (message.kind !== 'tested')
        throw new Error(`unexpected message from the backup process: ${message.kind}`);
      return message.result;
    },
    end,
  };
}

async function spawnChild(request: JobRequest, signal: AbortSignal): Promise<JobProcess> {
  const removeScratchFolder = () =>
    rm(dataLayout(request.data).unpackedBackup, { recursive: true, force: true });
  await removeScratchFolder();
  const child = spawn(process.execPath, ['--max-semi-space-size=4', PROGRAM], {
    stdio: ['pipe', 'pipe', 'inherit', 'ipc'],
    killSignal: 'SIGKILL',
    signal,
  });
  const exited = new Promise((resolve) =>
    child.once('exit', resolve).on('error', () => {
      // A process that failed to spawn never emits 'exit'.
      if (child.pid === undefined) resolve(null);
    }),
  );
  const events = on(child, 'message', { close: ['disconnect'] }) as AsyncIterator<[JobMessage]>;
  // Attach a listener immediately: Node discards the unread output of a child that has exited.
  const output = child.stdout!.on('readable', () => {});
  child.send(request, () => {}); // If the child has died, the missing response reveals it.
  return {
    events,
    output,
    input: child.stdin!,
    async end() {
      child.kill('SIGKILL');
      await exited;
      await removeScratchFolder();
    },
  };
}

async function startUnit(request: JobRequest, signal: AbortSignal): Promise<JobProcess> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    const emitter = new EventEmitter();
    const events = on(emitter, 'message', { close: ['close'] }) as AsyncIterator<[JobMessage]>;
    const messageSocket = await connectToService();
    const dataSocket = await connectToService();
    const end = async (): Promise<void> => {
      signal.removeEventListener('abort', end);
      messageSocket.destroy();
      dataSocket.destroy();
    };
    signal.addEventListener('abort', end);
    // Decouple the two directions, because reading a socket to its end closes it.
    const output = dataSocket.pipe(new PassThrough());
    dataSocket.on('close', () => output.end());
    messageSocket.on(
      'data',
      createFrameReader((message) => emitter.emit('message', message)),
    );
    messageSocket.on('end', () => messageSocket.destroy()).on('close', () => emitter.emit('close'));
    messageSocket.write(encodeFrame(request));
    if (!signal.aborted && !(await events.next()).done) return { events, output, input: dataSocket, end };
    await end();
    await sleep(RETRY_MS, null, { signal });
  }
  throw new BackupError('The backup service failed to start. See journalctl -u sealgate-backup.');
}

async function connectToService(): Promise<Socket> {
  const socket = connectToUnit('backup');
  await once(socket, 'connect').catch((error: Error) => {
    throw new BackupError(`The backup service cannot be started: ${error.message}`);
  });
  return socket.on('error', () => {}); // The socket then closes, and the missing response reveals the failure.
}
