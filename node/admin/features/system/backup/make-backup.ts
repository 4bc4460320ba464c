/** One backup from its first octet to its end: stored, fetched back and tested; only then are old ones removed. */
import type { BackupPlan } from '#domain/admin/backup/backup-plan.ts';
import type { BackupEnd } from '#domain/admin/backup/backup-run.ts';
import { type BackupJob, startJob } from '#node/admin/backup/start-job.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { BackupProgress } from './backup-types.ts';
import { removeExpired } from './remove-expired.ts';
import { openTargetStore } from './target-store.ts';

const PROBLEM_CHARS_MAX = 500; // It stands in an event.

export interface StartedBackup {
  readonly plan: BackupPlan;
  readonly name: string;
  /** The id of this gateway. */
  readonly node: string;
  readonly madeAtMs: number;
  readonly signal: AbortSignal;
  onProgress(progress: BackupProgress): void;
}

export async function makeBackup(deps: ServiceDeps, started: StartedBackup): Promise<BackupEnd> {
  const { plan, name, madeAtMs, signal, onProgress } = started;
  let sizeBytes: number | null = null;
  let doneBytes = 0;
  async function* counted(step: BackupProgress['step'], bytes: AsyncIterable<Uint8Array>) {
    doneBytes = 0;
    for await (const piece of bytes) {
      doneBytes += piece.length;
      onProgress({ name, step, doneBytes, sizeBytes });
      yield piece;
    }
  }
  let job: BackupJob | null = null;
  try {
    const store = await openTargetStore(deps, plan.target, signal);
    const { data, file: settingsFile = null } = deps.settings;
    job = await startJob({ data, settingsFile, name, madeAtMs, publicKeys: plan.keys }, signal);
    await store.put(name, counted('storing', job.written()));
    sizeBytes = doneBytes;
    const proof = await job.test(counted('testing', store.get(name)));
    await removeExpired(deps, store, { ...started, keepDays: plan.keepDays });
    return { outcome: 'tested', sizeBytes, ...proof };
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
