/** Removes this gateway's old backups after a new one has passed its test. The last ones that have passed theirs stay. */

import { expiredBackups, KEPT_MIN } from '#domain/admin/backup/backup-plan.ts';
import { backupDecider, backupStream, hasPassed } from '#domain/admin/backup/backup-run.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import type { BackupStore } from '#node/admin/backup/stores/backup-store.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';

interface NewBackup {
  readonly name: string;
  /** The id of this gateway. */
  readonly node: string;
  readonly madeAtMs: number;
  readonly keepDays: number;
}

/** Never rejects: a store may forbid it on purpose, and the new backup is good all the same. */
export async function removeExpired(
  { ledger, log }: Pick<ServiceDeps, 'ledger' | 'log'>,
  store: BackupStore,
  made: NewBackup,
): Promise<void> {
  try {
    const own = (await store.list()).filter(({ node }) => node === made.node);
    const tested = new Set([made.name]); // Its end is not recorded yet.
    // From the log: after a long row of failures the read models have forgotten the good ones before it.
    for (const { name } of own) {
      if (tested.size === KEPT_MIN) break;
      if (hasPassed(foldStream(backupDecider, await ledger.readStream(backupStream(name))))) tested.add(name);
    }
    for (const { name } of expiredBackups(own, made.keepDays, made.madeAtMs, (item) =>
      tested.has(item.name),
    )) {
      await store.remove(name);
      log.info({ backup: name }, 'old backup removed');
    }
  } catch (error) {
    log.warn({ problem: (error as Error).message }, 'old backups could not be removed');
  }
}
