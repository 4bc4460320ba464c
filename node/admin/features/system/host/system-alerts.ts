/** Alerts about this host: it is stopped or draining, or actions on it are not yet in the event log. */

import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { readRunLevel } from '#node/platform/levels/run-level.ts';
import { type RecordDeps, unrecordedActions } from './action-record.ts';

const UNRECORDED_MS = 60_000; // Longer than an election in the cluster, or a restart of the `ledger`.

export const systemAlerts =
  (deps: RecordDeps): AlertSource =>
  (nowMs) => {
    const alerts: Alert[] = [];
    const set = readRunLevel(deps.layout);
    if (set && set.level !== 'running') {
      const { level, actor, reason } = set;
      alerts.push(
        level === 'stopped'
          ? createAlert('red', 'gateway-stopped', { actor, reason })
          : createAlert('amber', 'gateway-draining', { actor, reason }),
      );
    }
    const count = unrecordedActions(deps).filter(({ by }) => nowMs - by.atMs > UNRECORDED_MS).length;
    if (count > 0) alerts.push(createAlert('amber', 'acts-unrecorded', { number: count }));
    return alerts;
  };
