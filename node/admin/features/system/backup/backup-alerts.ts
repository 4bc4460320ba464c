/** Alerts about this gateway's backups. */

import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { backupStatus } from './backup-status.ts';

export function backupAlerts(deps: Pick<ServiceDeps, 'models' | 'settings'>): AlertSource {
  return (nowMs) => {
    const { failed, isOld } = backupStatus(deps, nowMs);
    const alerts: Alert[] = [];
    const end = failed?.end;
    if (end?.outcome === 'failed' || end?.outcome === 'test-failed')
      alerts.push(createAlert('amber', `backup-${end.outcome}`, { problem: end.problem }));
    if (isOld) alerts.push(createAlert('amber', 'backup-old'));
    return alerts;
  };
}
