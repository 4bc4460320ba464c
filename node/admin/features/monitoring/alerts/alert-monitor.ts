/**
 * Tracks this gateway's alerts, keeps their history and notifies the channels. Each gateway sends its own alerts; cluster-wide alerts
 * are sent by one of them (alert-leader.ts). Incidents go to the same channels.
 *
 * The history is a local file rather than events, because most alerts matter when the event log is read-only.
 */

import { join } from 'node:path';
import type { AlertChannel } from '#domain/admin/operators/alert-channels.ts';
import type { RecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import type { Incident } from '#node/admin/features/monitoring/incidents/incident-history.ts';
import type { IncidentTracker } from '#node/admin/features/monitoring/incidents/incident-tracker.ts';
import { allAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus, StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { type Alert, collectAlerts } from '#node/admin/server/api/alert-source.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { TraceExpiry } from '#node/storage/trace/expiry.ts';
import { createTestMessage } from './alert-messages.ts';
import { createNotifier, type NotifierDeps } from './alert-notifier.ts';
import {
  type AlertNotice,
  type AlertRecord,
  type AlertState,
  alertKey,
  createAlertState,
  expireHistory,
  forgetRemovedChannels,
  listDueNotices,
  listSentAlerts,
  markPending,
  recordsSchema,
  updateAlertState,
} from './alert-state.ts';

export interface MonitorDeps extends NotifierDeps {
  readonly incidents: Pick<IncidentTracker, 'noteSentAlerts' | 'listDue' | 'markSent' | 'history'>;
  isLeader(): Promise<boolean>;
}

export type AlertMonitor = ReturnType<typeof createAlertMonitor>;

export function createAlertMonitor(deps: MonitorDeps) {
  const { settings, models, log, nowMs, incidents } = deps;
  const file = openHistoryFile(deps);
  const state = createAlertState(file.read());
  const { notify, attempt, health, prepare } = createNotifier(deps);

  return {
    async update(alerts: readonly Alert[]): Promise<void> {
      for (const { alarm: alert, endedAtMs } of updateAlertState(state, alerts, nowMs(), settings.alarms)) {
        const logFields = { alarm: alert.code, severity: alert.severity };
        if (endedAtMs === null) log.warn(logFields, 'alert raised');
        else log.info(logFields, 'alert resolved');
      }
      const channels = models.alertChannels.all();
      const batches = await selectBatches(deps, state, channels);
      for (const { channel, notices } of batches) markPending(notices, channel.name);
      incidents.noteSentAlerts(
        listSentAlerts(state).map(({ alarm: alert, sinceMs }) => ({ ...alert, sinceMs })),
      );
      await Promise.all(batches.map(({ channel, notices }) => notify(channel, notices)));
      forgetRemovedChannels(state, channels);
      file.write(state.records);
      await prepare(channels);
    },
    /** Returns the error, or null if the test was sent. */
    test: (channel: AlertChannel) => attempt(channel, [createTestMessage(channel.name, settings, nowMs())]),
    health,
    /** Removes erased addresses from the history. */
    scrub(scrub: RecordScrubber): void {
      state.records = state.records.map((record) => {
        const alert = scrub(JSON.stringify(record.alarm), record.sinceMs);
        return alert === null ? record : { ...record, alarm: JSON.parse(alert) as AlertRecord['alarm'] };
      });
      file.write(state.records, { force: true });
    },
    expire({ nowMs: atMs, beforeMs }: TraceExpiry): void {
      const count = state.records.length;
      expireHistory(state, atMs, beforeMs);
      if (state.records.length < count) file.write(state.records, { force: true });
    },
    /** This gateway's alerts and the cluster's incidents, oldest first. */
    history: (): readonly (AlertRecord | Incident)[] =>
      [...state.records, ...incidents.history()].sort((a, b) => a.sinceMs - b.sinceMs),
  };
}

/** Returns the notices that this gateway must send to each channel now. */
async function selectBatches(deps: MonitorDeps, state: AlertState, channels: readonly AlertChannel[]) {
  const { settings, nowMs } = deps;
  const due = channels.map((channel) => listDueNotices(state, channel, nowMs(), settings.alarms));
  const isClusterWide = ({ event, record }: AlertNotice): boolean =>
    record.alarm.of === 'cluster' && event !== 'ended';
  // Null if the leader is unknown. Every gateway then sends critical alerts: twice is better than never.
  const isLeader = due.flat().some(isClusterWide) && (await deps.isLeader().catch(() => null));
  const shouldSend = (notice: AlertNotice): boolean =>
    !isClusterWide(notice) || (isLeader ?? notice.record.alarm.severity === 'red');
  return channels.map((channel, index) => ({
    channel,
    notices: due[index]?.filter(shouldSend) ?? [],
  }));
}

function openHistoryFile({ layout, log }: Pick<MonitorDeps, 'layout' | 'log'>) {
  const path = join(layout.web, 'alarms.json');
  let lastWritten = '[]';
  return {
    read: (): AlertRecord[] => readJsonFile(path, recordsSchema) ?? [],
    write(records: readonly AlertRecord[], { force = false } = {}): void {
      // An active alert's parameters, such as free space, change on every poll. They are saved with its next state change.
      const states = JSON.stringify(
        records.map(({ alarm: alert, ...state }) => [alertKey(alert), alert.severity, state]),
      );
      try {
        if (force || states !== lastWritten) writeDurable(path, JSON.stringify(records));
        lastWritten = states;
      } catch (error) {
        log.error({ error: (error as Error).message }, 'cannot save the alert history'); // Not fatal: a full disk must still be reported.
      }
    },
  };
}

const POLL_MS_MAX = 20_000; // The maximum delay of an urgent alert. Each poll lists the queue and the quarantine.
const POLL_MS_MIN = 250;

/** Polls the gateway's status to feed the alert monitor and `onStatus`, whether or not the admin UI is open. */
export function createAlertsJob(
  { settings }: ProcessContext,
  monitor: AlertMonitor,
  service: StatusService,
  onStatus: (status: GatewayStatus, nowMs: number) => void,
): Job {
  const intervalMs = Math.max(POLL_MS_MIN, Math.min(POLL_MS_MAX, settings.alarms.raiseAfterMs / 2));
  async function status(nowMs: number) {
    const current = await service.status({ skipPortProbes: true });
    onStatus(current, nowMs);
    return allAlerts(current, nowMs).filter(({ isEcho }) => !isEcho);
  }
  async function run(signal: AbortSignal): Promise<void> {
    // The status is queried as an alert source, so that a failure to get it raises an alert too.
    const alerts = await collectAlerts({ status }, Date.now());
    if (!signal.aborted) await monitor.update(alerts);
  }
  // Not at start, while the other processes are still starting. Detached, because a run may wait for a process that has stopped.
  return { name: 'check alerts', intervalMs, run, detached: true };
}
