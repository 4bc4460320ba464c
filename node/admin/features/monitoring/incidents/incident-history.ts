/**
 * The cluster's incidents. Every gateway has a copy of each, and the one that found it notifies the channels. Pure,
 * except that it mutates the incidents it is given.
 */
import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import type { AlertChannel } from '#domain/admin/operators/alert-channels.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import type { AlertCode } from '#node/admin/server/api/alert-kinds.ts';
import { createAlert, storedAlertSchema } from '#node/admin/server/api/alert-source.ts';
import type { Finding } from './correlate.ts';

const RETENTION_MS = 90 * DAY_MS; // As for alerts.
const INCIDENTS_MAX = 200; // Their IDs must fit into one request to another gateway.
const CRASH_IDS_MAX = 10; // Per incident. The gateways have long decided on earlier ones.

/** How many incidents with one key are sent at once within a day. Later ones are combined, and sent once an hour. */
const BURST_MAX = 20;
const PROCESS_BURST_MAX = 3;

export const incidentSchema = z.object({
  id: z.string(),
  key: z.string(),
  alarm: storedAlertSchema,
  sinceMs: z.number(),
  endedAtMs: z.number(),
  /** The observations that no other gateway needs to report. */
  crashIds: z.array(z.string()).default([]),
  /** The name of the gateway that notifies the channels. */
  sender: z.string(),
  /** When it may be sent; until then, repetitions are added to it. Null if it is for the history only. */
  dueAtMs: z.number().nullable(),
  /** The names of the channels that have yet to receive it. */
  pending: z.array(z.string()),
  /** Increases with each change, so that the latest copy wins. */
  revision: z.number(),
});
export type Incident = z.infer<typeof incidentSchema>;

export function addIncident(
  incidents: Incident[],
  finding: Finding,
  { sender, channels, nowMs }: { sender: string; channels: readonly AlertChannel[]; nowMs: number },
): void {
  const { alert, key, sinceMs, endedAtMs, crashIds, isSilent } = finding;
  const earlier = incidents.filter((item) => item.key === key);
  // A gateway that rejoins much later notices the recovery again.
  if (alert.code === 'cluster-recovered' && earlier.length > 0) return;
  const pending = channels
    .filter(({ least }) => !isSilent && (least === 'amber' || alert.severity === 'red'))
    .map(({ name }) => name);
  const delayed = earlier.find((item) => item.sender === sender && (item.dueAtMs ?? 0) > nowMs);
  if (delayed && !isSilent) {
    addRepetition(delayed, finding, pending);
    return;
  }
  incidents.push({
    id: randomUUID(),
    key,
    alarm: alert,
    sinceMs,
    endedAtMs,
    crashIds: [...crashIds],
    sender,
    dueAtMs: isSilent ? null : chooseDueTime(earlier, finding, nowMs),
    pending,
    revision: 0,
  });
}

function addRepetition(
  delayed: Incident,
  { alert, endedAtMs, crashIds }: Finding,
  pending: readonly string[],
): void {
  const repeats = Number(delayed.alarm.facts.repeats ?? 1) + Number(alert.facts.repeats ?? 1);
  const severity = delayed.alarm.severity === 'red' ? 'red' : alert.severity;
  delayed.alarm = createAlert(severity, alert.code as AlertCode, { ...alert.facts, repeats });
  delayed.endedAtMs = endedAtMs;
  delayed.crashIds = [...delayed.crashIds, ...crashIds].slice(-CRASH_IDS_MAX);
  delayed.pending = [...new Set([...delayed.pending, ...pending])];
  delayed.revision += 1;
}

/** Now or, after too many repetitions within a day, an hour after the last one. */
function chooseDueTime(earlier: readonly Incident[], { alert }: Finding, nowMs: number): number {
  const sentTimes = earlier.flatMap(({ dueAtMs }) => dueAtMs ?? []).filter((atMs) => atMs > nowMs - DAY_MS);
  const burstMax = alert.code === 'process-crashed' ? PROCESS_BURST_MAX : BURST_MAX;
  if (sentTimes.length < burstMax) return nowMs;
  const lastSentMs = Math.min(Math.max(...sentTimes), nowMs);
  return Math.max(lastSentMs + HOUR_MS, nowMs);
}

export function mergeIncidents(incidents: Incident[], copies: readonly Incident[]): void {
  for (const copy of copies) {
    const known = incidents.find(({ id }) => id === copy.id);
    if (!known) incidents.push(copy);
    else if (copy.revision > known.revision) Object.assign(known, copy);
  }
}

/** No incident waits for more than an hour, so a later time is from before the clock was set back. */
export function correctDueTime(incident: Incident, nowMs: number): void {
  if (incident.dueAtMs === null || incident.dueAtMs <= nowMs + HOUR_MS) return;
  incident.dueAtMs = nowMs;
  incident.revision += 1;
}

/**
 * Returns the incidents to keep, oldest first. Every gateway keeps the same ones. An unsent incident never expires,
 * because its age may be due to a wrong clock.
 */
export function retainIncidents(incidents: readonly Incident[], nowMs: number): Incident[] {
  return incidents
    .filter(({ endedAtMs, pending }) => endedAtMs > nowMs - RETENTION_MS || pending.length > 0)
    .sort((a, b) => a.endedAtMs - b.endedAtMs || a.id.localeCompare(b.id))
    .slice(-INCIDENTS_MAX);
}

export function dropPending(incident: Incident, isDone: (channel: string) => boolean): void {
  if (!incident.pending.some(isDone)) return;
  incident.pending = incident.pending.filter((channel) => !isDone(channel));
  incident.revision += 1;
}
