/** Backups for the admin server. The plan and history come from the read models; new backups go through the runner. */

import { existsSync, realpathSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import {
  BACKUP_PLAN_STREAM,
  type BackupPlan,
  type BackupTarget,
  backupPlanDecider,
  targetLocation,
} from '#domain/admin/backup/backup-plan.ts';
import { isAgePublicKey } from '#node/admin/backup/format/age-file.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { signerFingerprint } from '#node/admin/backup/format/manifest.ts';
import type { StoredBackup } from '#node/admin/backup/stores/backup-store.ts';
import { parseS3Url } from '#node/admin/backup/stores/s3-store.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import {
  awaitReadModels,
  perform,
  type ServiceDeps,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import type { BackupRunner } from './backup-runner.ts';
import { getBackupStatus } from './backup-status.ts';
import type { BackupPlanChange, BackupPlanRow, BackupState } from './backup-types.ts';
import { openTargetStore } from './make-backup.ts';
import { createSupportBundle } from './support-bundle.ts';

const LIST_TIMEOUT_MS = 30_000; // An operator is waiting.

interface Deps extends ServiceDeps {
  readonly backups: BackupRunner;
}

function throwBackupRefusal(error: Error): never {
  throw error instanceof BackupError ? new AdminRefusal('not-allowed', quotedText(error)) : toRefusal(error);
}

export type BackupService = ReturnType<typeof backupService>;

export function backupService(deps: Deps, status: () => Promise<GatewayStatus>) {
  const { models, settings, ledger, backups: runner } = deps;
  return {
    async state(): Promise<BackupState> {
      const identity = deps.pastView ? null : await ledger.identity().catch(throwBackupRefusal);
      const { planState, runs } = models.backups;
      return {
        gateway: settings.node,
        signer: identity && signerFingerprint(identity.publicKey),
        plan: planState && toRow(planState.plan),
        running: deps.pastView ? null : runner.progress,
        ...getBackupStatus(deps, deps.nowMs()),
        runs,
      };
    },
    /** Lists the backups at the destination. */
    async stored(): Promise<readonly StoredBackup[]> {
      const { planState } = models.backups;
      return planState ? listStored(deps, planState.plan.target).catch(throwBackupRefusal) : [];
    },
    /** Fails if the destination cannot be listed. A new key needs the same approval as a private key export. */
    async set(change: BackupPlanChange, actor: Actor) {
      await setPlan(deps, change, actor).catch(throwBackupRefusal);
      runner.poll();
    },
    /** Resolves once the start is recorded; poll `state` for the result. */
    start: (actor: Actor): Promise<{ readonly name: string }> => runner.start(actor),
    /** A ZIP file without secrets or users' names and addresses. */
    supportBundle: async (): Promise<{ fileName: string; mediaType: string; base64: string }> =>
      createSupportBundle(deps, await status(), deps.nowMs()).catch(throwBackupRefusal),
  };
}

async function listStored(deps: Deps, target: BackupTarget): Promise<StoredBackup[]> {
  return (await openTargetStore(deps, target, AbortSignal.timeout(LIST_TIMEOUT_MS))).list();
}

async function setPlan(deps: Deps, change: BackupPlanChange, actor: Actor): Promise<void> {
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
  deps: Deps,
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

function toRow({ target, ...plan }: BackupPlan): BackupPlanRow {
  if (target.kind === 'folder') return { ...plan, target };
  const { kind, url, region, accessKeyId, trust } = target;
  return { ...plan, target: { kind, url, region, accessKeyId, ...(trust && { trust }) } };
}
