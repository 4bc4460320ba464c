/** Validates and records a change of the backup plan. */

import { existsSync, realpathSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import {
  BACKUP_PLAN_STREAM,
  type BackupTarget,
  backupPlanDecider,
  targetLocation,
} from '#domain/admin/backup/backup-plan.ts';
import { isAgePublicKey } from '#node/admin/backup/format/age-file.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import type { StoredBackup } from '#node/admin/backup/stores/backup-store.ts';
import { parseS3Url } from '#node/admin/backup/stores/s3-store.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { BackupPlanChange } from './backup-types.ts';
import { openTargetStore } from './make-backup.ts';

const LIST_TIMEOUT_MS = 30_000; // An operator is waiting.

export async function listStored(deps: ServiceDeps, target: BackupTarget): Promise<StoredBackup[]> {
  return (await openTargetStore(deps, target, AbortSignal.timeout(LIST_TIMEOUT_MS))).list();
}

export async function setPlan(deps: ServiceDeps, change: BackupPlanChange, actor: Actor): Promise<void> {
  const keys = [...new Set(change.keys)].sort();
  for (const key of keys) {
    // Do not quote the key in the error: it may be the private one.
    if (!(await isAgePublicKey(key))) {
      throw new AdminRefusal('malformed', 'backup.invalidKey');
    }
  }
  await awaitReadModels(deps);
  const current = deps.models.backups.planState?.plan;
  const target = await resolveTarget(deps, change.target, current?.target);
  // Check only a changed destination, so that the schedule can be stopped while it is unreachable.
  if (target !== current?.target) await listStored(deps, target);
  const { everyHours, atHourUtc, keepDays } = change;
  const plan = { keys, target, everyHours, atHourUtc, keepDays };
  const command = { type: 'SetBackupPlan', plan, at: actor.atMs } as const;
  const recordPlan = () => perform(deps, backupPlanDecider, BACKUP_PLAN_STREAM, command, actor);
  // The holder of a new backup key gains access to every private key on the gateway.
  const about = { backupKeys: keys.join(', '), backupPlace: targetLocation(target) };
  // So does the holder of an existing key who gets the files.
  const isRedirected = deps.models.approvals.protectsContent && target !== current?.target;
  if (!isRedirected && keys.every((key) => current?.keys.includes(key))) await recordPlan();
  else await withApproval(deps, { kind: 'export-private-key', about }, actor, recordPlan);
}

/** Returns `current` itself if nothing changes. */
async function resolveTarget(
  deps: ServiceDeps,
  input: BackupPlanChange['target'],
  current?: BackupTarget,
): Promise<BackupTarget> {
  if (input.kind === 'folder') {
    const path = validateFolder(input.path, deps.layout.root);
    return current?.kind === 'folder' && current.path === path ? current : { kind: 'folder', path };
  }
  const { bucketUrl, prefix } = parseS3Url(input.url);
  const url = `${bucketUrl}/${prefix}`.slice(0, -1);
  const { region, accessKeyId, secretKey, trust } = input;
  const store = { kind: 's3', url, region, accessKeyId, ...(trust && { trust }) } as const;
  if (secretKey !== undefined) return { ...store, secret: await sealPassword(deps.keys, secretKey) };
  if (
    current?.kind !== 's3' ||
    current.accessKeyId !== accessKeyId ||
    new URL(current.url).origin !== new URL(url).origin
  )
    throw new BackupError('Enter the secret key for this access key as well.');
  const isSame = current.url === url && current.region === region && current.trust === store.trust;
  return isSame ? current : { ...store, secret: current.secret };
}

function validateFolder(path: string, dataFolder: string): string {
  if (!isAbsolute(path)) throw new BackupError("Enter the folder's absolute path, beginning with a slash.");
  const real = existsSync(path) ? realpathSync(path) : resolve(path);
  if (`${real}/`.startsWith(`${realpathSync(dataFolder)}/`))
    throw new BackupError(
      'This folder is inside the data folder and would be lost with it. Choose another disk.',
    );
  return resolve(path);
}
