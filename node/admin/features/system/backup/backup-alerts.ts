/** Alerts about this gateway's backups. */

import type { AlarmSource, ToldAlarm } from '#node/admin/server/api/alert-source.ts';
import { createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { backupStatus } from './backup-status.ts';

export function backupAlarms(parts: Pick<ServiceDeps, 'models' | 'settings'>): AlarmSource {
  return (nowMs) => {
    const { failed, isOld } = backupStatus(parts, nowMs);
    const alarms: ToldAlarm[] = [];
    const end = failed?.end;
    if (end?.outcome === 'failed' || end?.outcome === 'test-failed')
      alarms.push(createAlert('amber', `backup-${end.outcome}`, { problem: end.problem }));
    if (isOld) alarms.push(createAlert('amber', 'backup-old'));
    return alarms;
  };
}
