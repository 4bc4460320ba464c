/** Backups for the admin server. The plan and history come from the read models; new backups go through the runner. */

import type { BackupPlan } from '#domain/admin/backup/backup-plan.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { signerFingerprint } from '#node/admin/backup/format/manifest.ts';
import type { StoredBackup } from '#node/admin/backup/stores/backup-store.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { BackupRunner } from './backup-runner.ts';
import { getBackupStatus } from './backup-status.ts';
import type { BackupPlanChange, BackupPlanRow, BackupState } from './backup-types.ts';
import { listStored, setPlan } from './set-plan.ts';
import { createSupportBundle } from './support-bundle.ts';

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

function toRow({ target, ...plan }: BackupPlan): BackupPlanRow {
  if (target.kind === 'folder') return { ...plan, target };
  const { kind, url, region, accessKeyId, trust } = target;
  return { ...plan, target: { kind, url, region, accessKeyId, ...(trust && { trust }) } };
}
