/** For an alert monitor whose test is not about incidents. */
import type { MonitorDeps } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';

export const NO_INCIDENTS: MonitorDeps['incidents'] = {
  noteSentAlerts() {},
  listDue: () => [],
  async markSent() {},
  history: () => [],
};
