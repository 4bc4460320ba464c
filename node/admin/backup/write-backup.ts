/**
 * Writes the backup of a running gateway as a tar stream: data folder, settings, log, manifest.
 *
 * The log is copied after the files, so that it has every key and password that the copied messages need.
 */

import { createHash } from 'node:crypto';
import { closeSync, read, type Stats, statSync } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { promisify } from 'node:util';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { BACKUP_FORMAT, ENTRY, type Manifest, signManifest } from '#node/admin/backup/format/manifest.ts';
import { TAR_END, tarHeader, tarPadding } from '#node/admin/backup/format/tar.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { listPaths } from '#node/platform/config/settings-files.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import { loadIdentity } from '#node/storage/ledger/log/identity.ts';
import type { LedgerStreams } from '#node/storage/ledger/wire.ts';
import { isMessageFile, listDataFiles, MESSAGE_FILE_SUFFIX } from './data-files.ts';
import { type OpenFile, snapshotFolder } from './folder-snapshot.ts';

const READ_CHUNK_BYTES = 256 * 1024;
const readAt = promisify(read);

/** Not backed up: the HSM's library, its PIN (which must not be stored with what it protects), and a folder that is filled externally. */
const EXCLUDED_SETTINGS = ['hsm.module', 'hsm.pin.file', 'validate.listsFolder'];

type WriteBytes = (bytes: Uint8Array) => Promise<void>;

export interface BackupRequest {
  readonly settings: Settings;
  readonly name: string;
  readonly madeAtMs: number;
}

/** Returns the number of bytes written. */
export async function writeBackup(
  { settings, name, madeAtMs }: BackupRequest,
  writeOutput: WriteBytes,
): Promise<number> {
  const layout = dataLayout(settings.data);
  const hash = createHash('sha256');
  let writtenBytes = 0;
  const write: WriteBytes = (bytes) => {
    hash.update(bytes);
    writtenBytes += bytes.length;
    return writeOutput(bytes);
  };
  const addEntry = (entry: string, bytes: Uint8Array): Promise<void> => {
    const header = tarHeader({ name: entry, sizeBytes: bytes.length, modifiedAtMs: madeAtMs });
    return write(Buffer.concat([header, bytes, tarPadding(bytes.length)]));
  };
  const { withdrawn, journalInodes } = await writeData(layout, write);
  const files = await writeSettings(settings, addEntry);
  const position = await writeLog(layout, addEntry);
  const { signer, publicKey } = loadIdentity(layout.ledger, settings.node);
  const manifest: Manifest = {
    format: BACKUP_FORMAT,
    name,
    madeAtMs,
    position,
    withdrawn,
    ...files,
    gateway: settings.node,
    hostname: settings.hostname,
    version: VERSION,
    journalInodes,
    publicKey: publicKey.toString('base64url'),
    digest: hash.copy().digest('hex'),
  };
  await addEntry(ENTRY.manifest, signManifest(manifest, signer));
  await write(TAR_END);
  return writtenBytes;
}

async function writeData(
  layout: Layout,
  write: WriteBytes,
): Promise<Pick<Manifest, 'withdrawn' | 'journalInodes'>> {
  const journalInodes: Record<string, number> = {};
  const copied = new Set<string>();
  const withdrawn = new Set<string>();
  for (const path of listDataFiles(layout)) {
    if (path.endsWith('/')) {
      Object.assign(journalInodes, await writeSnapshot(layout, path.slice(0, -1), write));
      continue;
    }
    if (copied.has(path)) continue;
    const file = await open(path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
    if (!file) continue;
    const relativePath = relative(layout.root, path);
    const isIntact = await file
      .stat()
      .then((stats) => writeFile({ path, fd: file.fd, stats }, ENTRY.data + relativePath, write))
      .finally(() => file.close());
    if (!isIntact) withdrawn.add(relativePath);
    else {
      withdrawn.delete(relativePath);
      if (isMessageFile(layout, path)) copied.add(path);
    }
  }
  return { withdrawn: [...withdrawn], journalInodes };
}

/** Returns the inodes of the journals among the files. */
async function writeSnapshot(
  layout: Layout,
  folder: string,
  write: WriteBytes,
): Promise<Record<string, number>> {
  const journalInodes: Record<string, number> = {};
  const files = await snapshotFolder(folder);
  try {
    for (const file of files) {
      const relativePath = relative(layout.root, file.path);
      if (!(await writeFile(file, ENTRY.data + relativePath, write)))
        throw new BackupError(`${file.path} was truncated during the backup. Try again.`);
      if (relativePath.endsWith('.jsonl')) journalInodes[relativePath] = file.stats.ino;
    }
  } finally {
    for (const { fd } of files) closeSync(fd);
  }
  return journalInodes;
}

/** Writes the file at the size it had when opened. Returns false if the file was truncated or reused meanwhile. */
async function writeFile(
  { path, fd, stats: before }: OpenFile,
  name: string,
  write: WriteBytes,
): Promise<boolean> {
  await write(tarHeader({ name, sizeBytes: before.size, modifiedAtMs: before.mtimeMs }));
  let isComplete = true;
  for (let offset = 0; offset < before.size; offset += READ_CHUNK_BYTES) {
    const chunk = Buffer.alloc(Math.min(READ_CHUNK_BYTES, before.size - offset));
    const { bytesRead } = await readAt(fd, chunk, 0, chunk.length, offset);
    isComplete &&= bytesRead === chunk.length;
    await write(chunk);
  }
  const padding = tarPadding(before.size);
  if (padding.length > 0) await write(padding);
  // Once a message has moved on, its file is reused for the next one (node/storage/spool/spare-files.ts).
  return isComplete && (!path.endsWith(MESSAGE_FILE_SUFFIX) || isUnchanged(path, before));
}

function isUnchanged(path: string, before: Stats): boolean {
  const current = statSync(path, { throwIfNoEntry: false });
  return current?.ino === before.ino && current.mtimeMs === before.mtimeMs;
}

type AddEntry = (entry: string, bytes: Uint8Array) => Promise<void>;

async function writeSettings(
  settings: Settings,
  addEntry: AddEntry,
): Promise<Pick<Manifest, 'named' | 'leftOut'>> {
  const includedFiles: Manifest['named'] = [];
  const omittedFiles: Manifest['leftOut'] = [];
  if (settings.file === undefined) return { named: includedFiles, leftOut: omittedFiles };
  await addEntry(ENTRY.settings, await readFile(settings.file));
  for (const { keyPath, path } of listPaths(settingsSchema, settings)) {
    if (keyPath.join('.') === 'data') continue;
    // The passwords of shared routes are listed under `send.credentials` too.
    if (settings.shared?.includes(keyPath.slice(0, 2).join('.')) && keyPath[1] === 'routes') continue;
    // Under systemd, a file may be readable only by one process's user.
    const bytes = EXCLUDED_SETTINGS.includes(keyPath.join('.'))
      ? null
      : await readFile(path).catch(() => null);
    if (!bytes) {
      omittedFiles.push({ entry: [...keyPath], path });
      continue;
    }
    await addEntry(ENTRY.named + includedFiles.length, bytes);
    const inData = relative(settings.data, path);
    includedFiles.push({ entry: [...keyPath], path, ...(!inData.startsWith('../') && { inData }) });
  }
  return { named: includedFiles, leftOut: omittedFiles };
}

/** Returns the position at which the log was copied. */
async function writeLog({ ledgerSocket }: Layout, addEntry: AddEntry): Promise<string> {
  const ledger = createIpcClient<unknown, LedgerStreams>(ledgerSocket);
  let chunks = 0;
  let position = 0n;
  try {
    await ledger.stream('copy', null, (chunk) => {
      position = chunk.position;
      return addEntry(ENTRY.log + String(chunks++).padStart(6, '0'), chunk.bytes);
    }).done;
  } catch (error) {
    throw new BackupError(`The log could not be read: ${(error as Error).message}. See sealgate status.`);
  } finally {
    ledger.close();
  }
  return String(position);
}
