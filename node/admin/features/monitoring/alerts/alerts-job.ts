/** Polls the gateway's status to feed the alert monitor and the queue chart, whether or not the admin UI is open. */

import type { FlowTally } from '#node/admin/features/mail/messages/flow-tally.ts';
import { allAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { collectAlerts } from '#node/admin/server/api/alert-source.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { AlertMonitor } from './alert-monitor.ts';

const POLL_MS_MAX = 20_000; // The maximum delay of an urgent alert. Each poll lists the queue and the quarantine.
const POLL_MS_MIN = 250;

export function alertsJob(
  { settings }: ProcessContext,
  monitor: AlertMonitor,
  service: StatusService,
  flow: Pick<FlowTally, 'noteQueueAge'>,
): Job {
  const intervalMs = Math.max(POLL_MS_MIN, Math.min(POLL_MS_MAX, settings.alarms.raiseAfterMs / 2));
  async function status(nowMs: number) {
    const now = await service.status({ quietly: true });
    flow.noteQueueAge(nowMs, Math.max(0, nowMs - (now.queue.oldestMs ?? nowMs)));
    return allAlerts(now, nowMs);
  }
  async function run(signal: AbortSignal): Promise<void> {
    // The status is queried as an alert source, so that a failure to get it raises an alert too.
    const alerts = await collectAlerts({ status }, Date.now());
    if (!signal.aborted) await monitor.update(alerts);
  }
  // Not at start, while the other processes are still starting. Detached, because a run may wait for a process that has stopped.
  return { name: 'check alerts', intervalMs, run, detached: true };
}
