/**
 * The process that makes one backup. `web` starts it and sees only encrypted data. This process reads the gateway's
 * keys, and connects to nothing but `ledger`.
 *
 *   request ─▶ backup to standard output ─▶ (`web` stores it and fetches it back) ─▶ restore test from standard input ─▶ exit
 *
 * The backup is also encrypted to an ephemeral key that exists only in this process. This allows the stored file to be
 * tested although the gateway never has an operator's private key.
 */
import { once } from 'node:events';
import { rmSync, statfsSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { encryptBackup, generateAgeKey } from '#node/admin/backup/format/age-file.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { createFrameReader, encodeFrame } from '#node/platform/ipc/frame.ts';
import { acceptUnitConnections, isSocketActivated } from '#node/platform/runtime/unit.ts';
import type { JobMessage, JobRequest } from './job-process.ts';
import { unpackBackup, unpackedLayout } from './unpack-backup.ts';
import { verifyBackup } from './verify-backup.ts';
import { writeBackup } from './write-backup.ts';

const MEGABYTE = 1024 * 1024;

interface JobChannel {
  readonly request: JobRequest;
  readonly input: Readable;
  readonly output: Writable;
  notify(notification: JobMessage): Promise<unknown>;
}

async function run({ request, input, output, notify }: JobChannel): Promise<void> {
  const { data, settingsFile, name, madeAtMs, publicKeys } = request;
  // Read the settings afresh, since they may have changed after the gateway started.
  const settings =
    settingsFile === null ? { ...settingsSchema.parse({}), data } : loadSettings(settingsFile, data);
  const ephemeralKey = await generateAgeKey();
  let plainBytes = 0;
  const backup = encryptBackup([...publicKeys, ephemeralKey.publicKey], async (write) => {
    plainBytes = await writeBackup({ settings, name, madeAtMs }, write);
  });
  await pipeline(backup, output);
  await notify({ kind: 'written' });
  await once(input, 'readable');
  requireFreeSpace(settings, plainBytes);
  const { unpackedBackup } = dataLayout(data);
  const stored = { source: input, privateKeys: [ephemeralKey.privateKey] };
  const manifest = await unpackBackup(stored, unpackedBackup, { durable: false });
  await notify({ kind: 'tested', result: await verifyBackup(unpackedLayout(unpackedBackup), manifest) });
}

/** The restore test must not use up disk space that mail needs. */
function requireFreeSpace({ data, receive }: Settings, plainBytes: number): void {
  const { bavail, bsize } = statfsSync(data);
  const neededBytes = plainBytes + 2 * receive.freeBytesMin;
  if (bavail * bsize >= neededBytes) return;
  const megabytes = Math.ceil(neededBytes / MEGABYTE);
  throw new BackupError(`The test needs ${megabytes} MB of free space in ${data}. Free up some space.`);
}

/** The unpacked files contain keys that may be erased later, so they are removed even if `web` dies. */
async function openChildProcessChannel(): Promise<JobChannel> {
  const [request] = (await once(process, 'message')) as [JobRequest];
  process.once('disconnect', () => {
    rmSync(dataLayout(request.data).unpackedBackup, { recursive: true, force: true, maxRetries: 3 });
    process.exit(1);
  });
  const notify: JobChannel['notify'] = (notification) =>
    new Promise((resolve) => process.send?.(notification, resolve));
  return { request, input: process.stdin, output: process.stdout, notify };
}

/** systemd removes the unpacked files. */
async function openSystemdChannel(): Promise<JobChannel> {
  const [messageSocket, dataSocket] = (await acceptUnitConnections(2)) as [Socket, Socket];
  messageSocket.once('end', () => process.exit(0)).once('close', () => process.exit(0));
  const request = await new Promise<unknown>((resolve) =>
    messageSocket.on('data', createFrameReader(resolve)),
  );
  const notify: JobChannel['notify'] = (notification) =>
    new Promise((resolve) => messageSocket.write(encodeFrame(notification), resolve));
  await notify({ kind: 'started' });
  return { request: request as JobRequest, input: dataSocket, output: dataSocket, notify };
}

const channel = await (isSocketActivated() ? openSystemdChannel() : openChildProcessChannel());
await run(channel).catch((error: Error) => channel.notify({ kind: 'problem', problem: error.message }));
process.exit(0);
