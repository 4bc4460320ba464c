/**
 * Restores a gateway's data folder and settings from a backup.
 *
 * Everything is first unpacked and verified in a staging folder, and only then moved into place, so a rejected backup
 * leaves nothing behind.
 */

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { RestoreTestResult } from '#domain/admin/backup/backup-run.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { type Manifest, signerFingerprint } from '#node/admin/backup/format/manifest.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { markRestored } from '#node/cluster/shadow/owner/restored-spool.ts';
import { isLocked, takeLock } from '#node/host/supervisor/process-lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { beginHistoryAfterRestore } from '#node/storage/history/own-history.ts';
import { leavePendingEvent } from '#node/storage/pending/pending-events.ts';
import { journalPath } from '#node/storage/queue/queue-state.ts';
import { mailFolders, shadowFolders } from './data-files.ts';
import { RESTORES } from './pending-restores.ts';
import { type RestoredSettings, restoreSettings } from './restore-settings.ts';
import { type EncryptedBackup, unpackBackup, unpackedLayout } from './unpack-backup.ts';
import { verifyBackup } from './verify-backup.ts';

export interface RestoreRequest extends EncryptedBackup {
  /** The fingerprint of the required signer. If null, any signer is accepted and the caller displays it. */
  readonly signer: string | null;
}

export interface VerifiedBackup {
  readonly manifest: Manifest;
  readonly signer: string;
  /** What the restore test verified. The name is part of the JSON output of `sealgate restore`. */
  readonly proof: RestoreTestResult;
  readonly isMember: boolean;
}

/** Unpacks the backup into `folder` and verifies it. The caller removes the folder. */
export async function unpackAndVerify(
  request: RestoreRequest,
  folder: string,
  options: { durable: boolean },
): Promise<VerifiedBackup> {
  const manifest = await unpackBackup(request, folder, options);
  const signer = signerFingerprint(Buffer.from(manifest.publicKey, 'base64url'));
  if (request.signer !== null && request.signer !== signer) {
    throw new BackupError(
      `This backup is signed by ${signer}, not by ${request.signer}. It belongs to another gateway, or someone else created it.`,
    );
  }
  const layout = unpackedLayout(folder);
  const restoreTest = await verifyBackup(layout, manifest);
  return { manifest, signer, proof: restoreTest, isMember: existsSync(layout.clusterFile) };
}

export async function restoreBackup(
  request: RestoreRequest,
  { layout, settingsFile, withMail }: { layout: Layout; settingsFile: string; withMail: boolean },
): Promise<VerifiedBackup & { readonly settings: RestoredSettings | null }> {
  const { root, unpackedBackup } = layout;
  lockEmptyFolder(layout);
  rmSync(unpackedBackup, { recursive: true, force: true });
  try {
    const verified = await unpackAndVerify(request, unpackedBackup, { durable: true });
    const staged = unpackedLayout(unpackedBackup);
    if (!withMail) removeMailFolders(staged);
    const member = readClusterFile(staged);
    if (member) {
      await markRestored(staged);
      beginHistoryAfterRestore(staged, member.node, verified.manifest.madeAtMs);
    }
    leavePendingEvent(staged, RESTORES, { name: verified.manifest.name, atMs: Date.now(), withMail });
    for (const entry of readdirSync(staged.root, { recursive: true, withFileTypes: true }))
      if (entry.isDirectory()) syncFolder(join(entry.parentPath, entry.name));
    const settings = restoreSettings(unpackedBackup, verified.manifest, { settingsFile, data: root });
    for (const name of readdirSync(staged.root)) renameSync(join(staged.root, name), join(root, name));
    syncFolder(root);
    return { ...verified, settings };
  } finally {
    rmSync(unpackedBackup, { recursive: true, force: true });
  }
}

/** Takes the lock of `sealgate start` and holds it until this process exits. */
function lockEmptyFolder({ root, processLocks, unpackedBackup }: Layout): void {
  const inUseError = new BackupError(
    `Sealgate is running on the data folder ${root}. Stop it, or specify an empty folder with --data.`,
  );
  if (isLocked(root, 'start') || isLocked(root, 'ledger')) throw inUseError;
  mkdirSync(root, { recursive: true, mode: FOLDER_MODE });
  const allowedEntries = [basename(processLocks), basename(unpackedBackup), 'lost+found'];
  const [unexpectedEntry] = readdirSync(root).filter((name) => !allowedEntries.includes(name));
  if (unexpectedEntry !== undefined) {
    throw new BackupError(
      `The data folder ${root} is not empty (${unexpectedEntry}). Move its contents elsewhere, or specify an empty folder with --data.`,
    );
  }
  if (statSync(root).uid !== process.getuid?.()) {
    throw new BackupError(
      `The data folder ${root} belongs to another user, who could not read the restored files. Run this command as that user.`,
    );
  }
  if (!takeLock(root, 'start', false)) throw inUseError;
}

/** Also drops the shadow copies of other gateways' messages, which this one would deliver after `cluster recover`. */
function removeMailFolders(layout: Layout): void {
  const folders = [
    ...mailFolders(layout),
    layout.spoolDone,
    journalPath(layout),
    layout.webmailState,
    layout.queueCommands,
    ...shadowFolders(layout),
  ];
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
}
