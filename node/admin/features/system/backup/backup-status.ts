/** This gateway's backup status and alerts, derived from the event log. */
import { isBackupOverdue, nextBackupAt } from '#domain/admin/backup/backup-plan.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { BackupState } from './backup-types.ts';

/** A backup dated further ahead was made with a wrong clock, and must not suppress the ones due until then. */
const CLOCK_SKEW_MS_MAX = HOUR_MS;

export function getBackupStatus(
  { models: { backups, erasures }, settings: { node } }: Pick<ServiceDeps, 'models' | 'settings'>,
  nowMs: number,
): Pick<BackupState, 'nextAtMs' | 'lastTested' | 'failed' | 'isOld'> {
  const { planState } = backups;
  const ownBackups = backups
    .listByGateway(node)
    .filter(({ begunAt }) => begunAt <= nowMs + CLOCK_SKEW_MS_MAX);
  const lastTested = backups.findLastTested(node);
  const testedAt = lastTested && ownBackups.includes(lastTested) ? lastTested.begunAt : null;
  const triedAt = ownBackups[0]?.begunAt ?? null;
  const untestedCount = ownBackups.filter(
    ({ begunAt, end }) => end?.outcome === 'test-failed' && begunAt > (testedAt ?? 0),
  ).length;
  const lastFinished = ownBackups.find(({ end }) => end !== null && end.outcome !== 'interrupted');
  const erasedAt = erasures.all().reduce((latest, { atMs }) => Math.max(latest, atMs), 0);
  return {
    nextAtMs: planState && nextBackupAt(planState, { testedAt, triedAt, untestedCount }, erasedAt),
    lastTested,
    failed: lastFinished?.end && 'problem' in lastFinished.end ? lastFinished : null,
    isOld: planState !== null && isBackupOverdue(planState, testedAt, nowMs),
  };
}

export function backupAlerts(deps: Pick<ServiceDeps, 'models' | 'settings'>): AlertSource {
  return (nowMs) => {
    const { failed, isOld } = getBackupStatus(deps, nowMs);
    const alerts: Alert[] = [];
    const end = failed?.end;
    if (end?.outcome === 'failed' || end?.outcome === 'test-failed')
      alerts.push(createAlert('amber', `backup-${end.outcome}`, { problem: end.problem }));
    if (isOld) alerts.push(createAlert('amber', 'backup-old'));
    return alerts;
  };
}
