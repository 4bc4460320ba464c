/** How this gateway stands with its backups, by the log. */
import { isBackupOld, nextBackupAt } from '#domain/backup/backup-times.ts';
import type { PortParts } from '#node/web/api/port-parts.ts';
import type { BackupState } from './backup-port.ts';

export function backupStanding(
  { models: { backups, erasures }, settings: { node } }: Pick<PortParts, 'models' | 'settings'>,
  nowMs: number,
): Pick<BackupState, 'nextAtMs' | 'lastTested' | 'failed' | 'isOld'> {
  const { planned } = backups;
  const own = backups.of(node);
  const lastTested = backups.lastTested(node);
  const testedAt = lastTested?.begunAt ?? null;
  const ended = own.find(({ end }) => end !== null && end.outcome !== 'interrupted');
  const erasedAt = erasures.all().reduce((last, { atMs }) => Math.max(last, atMs), 0);
  return {
    nextAtMs: planned && nextBackupAt(planned, { testedAt, triedAt: own[0]?.begunAt ?? null }, erasedAt),
    lastTested,
    failed: ended?.end && 'problem' in ended.end ? ended : null,
    isOld: planned !== null && isBackupOld(planned, testedAt, nowMs),
  };
}
