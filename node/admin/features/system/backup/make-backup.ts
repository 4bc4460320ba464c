/** Makes one backup: stores it, reads it back and tests it. Only then are old backups removed. */
import {
  type BackupPlan,
  type BackupTarget,
  expiredBackups,
  RETAINED_BACKUPS_MIN,
} from '#domain/admin/backup/backup-plan.ts';
import {
  type BackupResult,
  backupDecider,
  backupStream,
  hasPassedRestoreTest,
} from '#domain/admin/backup/backup-run.ts';
import { type BackupJob, startJob } from '#node/admin/backup/job-process.ts';
import type { BackupStore } from '#node/admin/backup/stores/backup-store.ts';
import { createFolderStore } from '#node/admin/backup/stores/folder-store.ts';
import { createS3Store } from '#node/admin/backup/stores/s3-store.ts';
import { unsealPassword } from '#node/admin/server/api/server-passwords.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { BackupProgress } from './backup-types.ts';

const PROBLEM_CHARS_MAX = 500; // It is stored in an event.

export interface StartedBackup {
  readonly plan: BackupPlan;
  readonly name: string;
  /** This gateway's ID. */
  readonly node: string;
  readonly madeAtMs: number;
  readonly signal: AbortSignal;
  onProgress(progress: BackupProgress): void;
}

export async function makeBackup(deps: ServiceDeps, started: StartedBackup): Promise<BackupResult> {
  const { plan, name, madeAtMs, signal, onProgress } = started;
  let sizeBytes: number | null = null;
  let doneBytes = 0;
  async function* trackProgress(step: BackupProgress['step'], bytes: AsyncIterable<Uint8Array>) {
    doneBytes = 0;
    for await (const chunk of bytes) {
      doneBytes += chunk.length;
      onProgress({ name, step, doneBytes, sizeBytes });
      yield chunk;
    }
  }
  let job: BackupJob | null = null;
  try {
    const store = await openTargetStore(deps, plan.target, signal);
    const { data, file: settingsFile = null } = deps.settings;
    job = await startJob({ data, settingsFile, name, madeAtMs, publicKeys: plan.keys }, signal);
    await store.put(name, trackProgress('storing', job.streamBackup()));
    sizeBytes = doneBytes;
    const testResult = await job.testRestore(trackProgress('testing', store.get(name)));
    await removeExpired(deps, store, { ...started, keepDays: plan.keepDays });
    return { outcome: 'tested', sizeBytes, ...testResult };
  } catch (error) {
    if (signal.aborted) return { outcome: 'interrupted' };
    const problem = (error as Error).message.slice(0, PROBLEM_CHARS_MAX);
    return sizeBytes === null
      ? { outcome: 'failed', problem }
      : { outcome: 'test-failed', sizeBytes, problem };
  } finally {
    await job?.end();
  }
}

/** A backup that has just passed its test. */
type NewBackup = Pick<StartedBackup, 'name' | 'node' | 'madeAtMs'> & Pick<BackupPlan, 'keepDays'>;

/**
 * Removes this gateway's expired backups, but keeps the latest ones that passed their test. Never rejects: the store
 * may forbid deletion on purpose, and the new backup is valid regardless.
 */
export async function removeExpired(
  { ledger, log }: Pick<ServiceDeps, 'ledger' | 'log'>,
  store: BackupStore,
  newBackup: NewBackup,
): Promise<void> {
  try {
    const ownBackups = (await store.list()).filter(({ node }) => node === newBackup.node);
    const tested = new Set([newBackup.name]); // Its result is not recorded yet.
    // Read the event log: after a long run of failures, the read models no longer have the earlier good backups.
    for (const { name } of ownBackups) {
      if (tested.size === RETAINED_BACKUPS_MIN) break;
      if (hasPassedRestoreTest(await loadState(ledger, backupDecider, backupStream(name)))) tested.add(name);
    }
    const isTested = (backup: { name: string }): boolean => tested.has(backup.name);
    for (const { name } of expiredBackups(ownBackups, newBackup.keepDays, newBackup.madeAtMs, isTested)) {
      await store.remove(name);
      log.info({ backup: name }, 'old backup removed');
    }
  } catch (error) {
    log.warn({ problem: (error as Error).message }, 'old backups could not be removed');
  }
}

/** Opens a plan's store. `keys` decrypts its secret for this one use. */
export async function openTargetStore(
  { keys, settings }: Pick<ServiceDeps, 'keys' | 'settings'>,
  target: BackupTarget,
  signal: AbortSignal,
): Promise<BackupStore> {
  if (target.kind === 'folder') return createFolderStore(target.path);
  return createS3Store(
    { ...target, ...settings.fetch, secretKey: await unsealPassword(keys, target.secret) },
    signal,
  );
}
