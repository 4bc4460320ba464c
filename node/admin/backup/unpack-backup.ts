/**
 * Unpacks a backup into a staging folder: `data/` as a data folder, and `settings/` next to it.
 *
 * The content is untrusted until the manifest at its end has been verified. It is only written, and only inside that
 * folder.
 */

import { createWriteStream, mkdirSync, rmSync, utimesSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { LogError } from '#consensus/event-log.ts';
import { type LogRestorer, restoreLogFromCopy } from '#consensus/log-copy.ts';
import { decryptBackup } from '#node/admin/backup/format/age-file.ts';
import { damagedBackupError } from '#node/admin/backup/format/backup-error.ts';
import { ENTRY, type Manifest, verifyManifest } from '#node/admin/backup/format/manifest.ts';
import { type TarEntry, TarReader } from '#node/admin/backup/format/tar.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { restoreCheckpoints } from './restore-checkpoints.ts';

const BUFFERED_BYTES_MAX = 64 * 1024 * 1024; // For entries read into memory. A log chunk is just over a megabyte.
const FILE_ENTRY = /^(data\/(?!ledger\/log\/)|settings\/)/;

export const unpackedLayout = (folder: string): Layout => dataLayout(join(folder, ENTRY.data));

export interface EncryptedBackup {
  readonly source: AsyncIterable<Uint8Array>;
  readonly privateKeys: readonly string[];
}

/** With `durable`, each file is synced. If this rejects, the caller removes the folder. */
export async function unpackBackup(
  backup: EncryptedBackup,
  folder: string,
  { durable }: { durable: boolean },
): Promise<Manifest> {
  const content = decryptBackup(backup.source, backup.privateKeys);
  const log = await restoreLogFromCopy(unpackedLayout(folder).ledger);
  try {
    const manifest = await unpackEntries(new TarReader(content), log, { folder, durable });
    await log.finish();
    for (const path of manifest.withdrawn)
      rmSync(resolveEntryPath(folder, ENTRY.data + path), { force: true });
    await restoreCheckpoints(unpackedLayout(folder), manifest);
    return manifest;
  } catch (error) {
    throw error instanceof LogError ? damagedBackupError(error.message) : error;
  } finally {
    await log.close();
    await content.return(undefined);
  }
}

async function unpackEntries(
  tar: TarReader,
  log: LogRestorer,
  { folder, durable }: { folder: string; durable: boolean },
): Promise<Manifest> {
  const readEntry = ({ sizeBytes }: TarEntry): Promise<Buffer> => {
    if (sizeBytes > BUFFERED_BYTES_MAX) throw damagedBackupError('an entry is too large');
    return tar.readAll(sizeBytes);
  };
  for (;;) {
    const digest = tar.digest();
    const entry = await tar.next();
    if (!entry) throw damagedBackupError('it has no manifest');
    if (entry.name === ENTRY.manifest) {
      const manifest = verifyManifest(await readEntry(entry), digest);
      if (await tar.next()) throw damagedBackupError('there is data after its manifest');
      return manifest;
    }
    if (entry.name.startsWith(ENTRY.log)) await log.add(await readEntry(entry));
    else {
      const path = resolveEntryPath(folder, entry.name);
      mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
      await pipeline(
        tar.content(entry.sizeBytes),
        createWriteStream(path, { mode: FILE_MODE, flush: durable }),
      );
      utimesSync(path, new Date(entry.modifiedAtMs), new Date(entry.modifiedAtMs));
    }
  }
}

function resolveEntryPath(folder: string, name: string): string {
  const isSafePath = name
    .split('/')
    .every((segment) => !['', '.', '..'].includes(segment) && !segment.includes('\0'));
  if (!isSafePath || !FILE_ENTRY.test(name)) throw damagedBackupError('an entry has an invalid name');
  return join(folder, name);
}
