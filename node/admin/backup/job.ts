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
import { newAgeKey, sealed } from '#node/admin/backup/format/age-file.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { encodeFrame, frameReader } from '#node/platform/ipc/frame.ts';
import { isStartedBySocket, unitCallers } from '#node/platform/runtime/unit.ts';
import type { JobMessage, JobRequest } from './job-messages.ts';
import { unpackBackup, unpackedLayout } from './unpack-backup.ts';
import { verifyBackup } from './verify-backup.ts';
import { writeBackup } from './write-backup.ts';

const MEGABYTE = 1024 * 1024;

interface Ends {
  readonly order: JobRequest;
  readonly input: Readable;
  readonly output: Writable;
  tell(notification: JobMessage): Promise<unknown>;
}

async function run({ order, input, output, tell: notify }: Ends): Promise<void> {
  const { data, settingsFile, name, madeAtMs, publicKeys } = order;
  // Read the settings afresh, since they may have changed after the gateway started.
  const settings =
    settingsFile === null ? { ...settingsSchema.parse({}), data } : loadSettings(settingsFile, data);
  const own = await newAgeKey();
  let plainBytes = 0;
  const backup = sealed([...publicKeys, own.publicKey], async (write) => {
    plainBytes = await writeBackup({ settings, name, madeAtMs }, write);
  });
  await pipeline(backup, output);
  await notify({ kind: 'written' });
  await once(input, 'readable');
  refuseFullDisk(settings, plainBytes);
  const { unpacked } = layoutOf(data);
  const manifest = await unpackBackup({ source: input, privateKeys: [own.privateKey] }, unpacked, false);
  await notify({ kind: 'proved', proof: await verifyBackup(unpackedLayout(unpacked), manifest) });
}

/** The restore test must not use up disk space that mail needs. */
function refuseFullDisk({ data, receive }: Settings, plainBytes: number): void {
  const { bavail, bsize } = statfsSync(data);
  const neededBytes = plainBytes + 2 * receive.freeBytesMin;
  if (bavail * bsize >= neededBytes) return;
  const megabytes = Math.ceil(neededBytes / MEGABYTE);
  throw new BackupError(`The test needs ${megabytes} MB of free space in ${data}. Free up some space.`);
}

/** The unpacked files contain keys that may be erased later, so they are removed even if `web` dies. */
async function asChild(): Promise<Ends> {
  const [order] = (await once(process, 'message')) as [JobRequest];
  process.once('disconnect', () => {
    rmSync(layoutOf(order.data).unpacked, { recursive: true, force: true, maxRetries: 3 });
    process.exit(1);
  });
  const notify: Ends['tell'] = (notification) =>
    new Promise((resolve) => process.send?.(notification, resolve));
  return { order, input: process.stdin, output: process.stdout, tell: notify };
}

/** systemd removes the unpacked files. */
async function asUnit(): Promise<Ends> {
  const [messages, bytes] = (await unitCallers(2)) as [Socket, Socket];
  messages.once('end', () => process.exit(0)).once('close', () => process.exit(0));
  const order = await new Promise<unknown>((resolve) => messages.on('data', frameReader(resolve)));
  const notify: Ends['tell'] = (notification) =>
    new Promise((resolve) => messages.write(encodeFrame(notification), resolve));
  await notify({ kind: 'begun' });
  return { order: order as JobRequest, input: bytes, output: bytes, tell: notify };
}

const ends = await (isStartedBySocket() ? asUnit() : asChild());
await run(ends).catch((error: Error) => ends.tell({ kind: 'problem', problem: error.message }));
process.exit(0);
