/**
 * Makes a gateway's data folder and its settings of a backup.
 *
 * All is unpacked and proved in a folder of its own first. Only then is anything put in place, so a backup that is refused
 * leaves nothing behind.
 */

import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { BackupProof } from '#domain/admin/backup/backup-run.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { type Manifest, signerFingerprint } from '#node/admin/backup/format/manifest.ts';
import { markRestored } from '#node/cluster/shadow/restored-spool.ts';
import { isLocked, takeLock } from '#node/host/supervisor/process-lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { syncFolder } from '#node/platform/files/sync-folder.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { mailFolders } from './data-files.ts';
import { type RestoredSettings, restoreSettings } from './restore-settings.ts';
import { type SealedBackup, unpackBackup, unpackedLayout } from './unpack-backup.ts';
import { verifyBackup } from './verify-backup.ts';

export interface RestoreRequest extends SealedBackup {
  /** The fingerprint that the backup must be signed by; null: any, and the caller shows it. */
  readonly signer: string | null;
}

export interface VerifiedBackup {
  readonly manifest: Manifest;
  readonly signer: string;
  readonly proof: BackupProof;
  readonly isMember: boolean;
}

/** The file `restored` of the layout. */
export interface RestoreNote {
  readonly name: string;
  readonly atMs: number;
  readonly withMail: boolean;
}

/** Unpacks it into `folder`, which the caller removes. */
export async function verifiedBackup(
  order: RestoreRequest,
  folder: string,
  durable: boolean,
): Promise<VerifiedBackup> {
  const manifest = await unpackBackup(order, folder, durable);
  const signer = signerFingerprint(Buffer.from(manifest.publicKey, 'base64url'));
  if (order.signer !== null && order.signer !== signer) {
    throw new BackupError(
      `This backup is signed by ${signer}, not by ${order.signer}. It is of another gateway, or somebody else made it.`,
    );
  }
  const layout = unpackedLayout(folder);
  const proof = await verifyBackup(layout, manifest);
  return { manifest, signer, proof, isMember: existsSync(layout.clusterFile) };
}

export async function restoreBackup(
  order: RestoreRequest,
  { layout, settingsFile, withMail }: { layout: Layout; settingsFile: string; withMail: boolean },
): Promise<VerifiedBackup & { readonly settings: RestoredSettings | null }> {
  const { root, unpacked } = layout;
  takeEmptyFolder(layout);
  rmSync(unpacked, { recursive: true, force: true });
  try {
    const proved = await verifiedBackup(order, unpacked, true);
    const staged = unpackedLayout(unpacked);
    if (!withMail) dropMail(staged);
    if (proved.isMember) await markRestored(staged);
    const note: RestoreNote = { name: proved.manifest.name, atMs: Date.now(), withMail };
    writeDurable(staged.restored, JSON.stringify(note));
    for (const entry of readdirSync(staged.root, { recursive: true, withFileTypes: true }))
      if (entry.isDirectory()) syncFolder(join(entry.parentPath, entry.name));
    const settings = restoreSettings(unpacked, proved.manifest, { settingsFile, data: root });
    for (const name of readdirSync(staged.root)) renameSync(join(staged.root, name), join(root, name));
    syncFolder(root);
    return { ...proved, settings };
  } finally {
    rmSync(unpacked, { recursive: true, force: true });
  }
}

/** Holds the lock of `sealgate start` until this process ends. */
function takeEmptyFolder({ root, owners, unpacked }: Layout): void {
  const inUse = new BackupError(
    `Sealgate runs on the data folder ${root}. Stop it, or name an empty folder: --data`,
  );
  if (isLocked(root, 'start') || isLocked(root, 'ledger')) throw inUse;
  mkdirSync(root, { recursive: true, mode: FOLDER_MODE });
  const harmless = [basename(owners), basename(unpacked), 'lost+found'];
  const [found] = readdirSync(root).filter((name) => !harmless.includes(name));
  if (found !== undefined) {
    throw new BackupError(
      `The data folder ${root} is not empty (${found}). Move what is in it away, or name an empty folder: --data`,
    );
  }
  if (statSync(root).uid !== process.getuid?.()) {
    throw new BackupError(
      `The data folder ${root} belongs to another user, who could not read the restored files. Run this command as that user.`,
    );
  }
  if (!takeLock(root, 'start', false)) throw inUse;
}

/** Also the copies of other gateways' mails, which this one would deliver after `cluster recover`. */
function dropMail(layout: Layout): void {
  const copies = existsSync(layout.shadow) ? readdirSync(layout.shadow, { withFileTypes: true }) : [];
  const folders = [
    ...[...mailFolders(layout), layout.spoolDone, layout.queueState, layout.queueCommands],
    ...copies.filter((entry) => entry.isDirectory()).map(({ name }) => join(layout.shadow, name)),
  ];
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
}
