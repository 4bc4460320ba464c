/** The alarms about this gateway's backups. */
import type { AlarmSource, ToldAlarm } from '#node/admin/server/api/alarm-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { backupStatus } from './backup-status.ts';

const COMMON = { severity: 'amber', page: '/system/backup', of: 'gateway', isUrgent: true } as const;

export function backupAlarms(parts: Pick<ServiceDeps, 'models' | 'settings'>): AlarmSource {
  return (nowMs) => {
    const { failed, isOld } = backupStatus(parts, nowMs);
    const alarms: ToldAlarm[] = [];
    const end = failed?.end;
    if (end?.outcome === 'failed') {
      const sentence = `the last backup failed: ${end.problem} Then: sealgate backup now`;
      alarms.push({ ...COMMON, code: 'backup-failed', facts: { problem: end.problem }, sentence });
    } else if (end?.outcome === 'test-failed') {
      const sentence = `the last backup is stored, but its restore test failed: ${end.problem} Then: sealgate backup now`;
      alarms.push({ ...COMMON, code: 'backup-test-failed', facts: { problem: end.problem }, sentence });
    }
    if (isOld) {
      const sentence = 'a tested backup of this gateway is overdue; see why: sealgate backup';
      alarms.push({ ...COMMON, code: 'backup-old', facts: {}, sentence });
    }
    return alarms;
  };
}
