/**
 * The life cycle of one gateway's alerts: an alert is raised once it has been active for a while, and resolved once it has been absent
 * for a while. Also tracks which notifications each channel is due. Pure, except that it mutates the state it is given.
 *
 * Notifications are derived from the state rather than queued, so a failed one is simply due again and a restart repeats none.
 */
import { z } from 'zod';
import type { AlertChannel } from '#domain/admin/operators/alert-channels.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { AlertCode } from '#node/admin/server/api/alert-kinds.ts';
import { type Alert, storedAlertSchema } from '#node/admin/server/api/alert-source.ts';
import type { Settings } from '#node/platform/config/settings.ts';

const HISTORY_RETENTION_MS = 90 * DAY_MS; // Long enough to spot recurring problems.

const RESOLVED_RECORDS_MAX = 500; // The admin UI loads the whole history at once.

const { severity } = storedAlertSchema.shape;
const recordSchema = z.object({
  /** The alert, as last seen. */
  alarm: storedAlertSchema,
  sinceMs: z.number(),
  /** When it was first absent; null until it is resolved. */
  endedAtMs: z.number().nullable(),
  /** The last notification by channel name; null if one is pending. Deleted once the channel is notified of the resolution. */
  told: z.record(z.string(), z.object({ atMs: z.number(), severity }).nullable()), // legacy name
});
export type AlertRecord = z.infer<typeof recordSchema>;

/** The saved history, oldest first. */
export const recordsSchema = z.array(recordSchema);

export interface AlertState {
  records: AlertRecord[];
  /** By key: when an alert that is not yet raised was first seen. */
  readonly seenSince: Map<string, number>;
  /** By key: when a raised alert was first absent. */
  readonly absentSince: Map<string, number>;
}

export interface AlertNotice {
  readonly event: 'raised' | 'reminder' | 'ended';
  readonly record: AlertRecord;
}

type Timing = Settings['alarms'];

export const createAlertState = (records: AlertRecord[]): AlertState => ({
  records,
  seenSince: new Map(),
  absentSince: new Map(),
});

const channelNotifications = (record: AlertRecord) => record.told; // legacy name

export const alertKey = ({ code, facts }: Pick<Alert, 'code' | 'facts'>): string =>
  `${code} ${facts.name ?? facts.place ?? ''}`.trimEnd();

/** These hide other alerts, whose absence must not be taken for a resolution. */
const MASKING_CODES = ['log-unreachable', 'alarms-unknown'];

/** In order of severity. A gateway reports only the most severe of these, so one that a later entry replaces is not resolved. */
const ESCALATION_ORDER: readonly string[] = [
  'witness-gone',
  'gateway-gone',
  'one-copy',
  'no-second-copy',
  'pair-apart',
  'no-majority',
  'cut-off',
  'log-not-writable',
  'superseded',
  'log-damaged',
] satisfies AlertCode[];

function isHidden({ code }: Pick<Alert, 'code'>, activeAlerts: readonly Alert[]): boolean {
  const rank = ESCALATION_ORDER.indexOf(code);
  return rank >= 0 && activeAlerts.some((other) => ESCALATION_ORDER.indexOf(other.code) > rank);
}

/** Applies the currently active alerts. Returns the records that were raised or resolved. */
export function updateAlertState(
  state: AlertState,
  alerts: readonly Alert[],
  nowMs: number,
  timing: Timing,
): AlertRecord[] {
  const active = indexByKey(alerts);
  for (const key of state.seenSince.keys()) if (!active.has(key)) state.seenSince.delete(key);

  const open = state.records.filter(({ endedAtMs }) => endedAtMs === null);
  const isMasked = alerts.some(({ code }) => MASKING_CODES.includes(code));
  const resolved: AlertRecord[] = [];
  for (const record of open) {
    const key = alertKey(record.alarm);
    const current = active.get(key);
    active.delete(key);
    record.alarm = current ?? record.alarm;
    if (current || isMasked || isHidden(record.alarm, alerts)) {
      state.absentSince.delete(key);
      continue;
    }
    record.endedAtMs = noteAbsence(state, key, nowMs, timing);
    if (record.endedAtMs !== null) resolved.push(record);
  }

  const raised = raiseDueAlerts(state, active, nowMs, timing);
  state.records = withoutOldestResolved([...state.records, ...raised]);
  return [...resolved, ...raised];
}

/** Of several alerts with one key, keeps the first, which is the most severe. */
function indexByKey(alerts: readonly Alert[]): Map<string, Alert> {
  const byKey = new Map<string, Alert>();
  for (const alert of alerts) if (!byKey.has(alertKey(alert))) byKey.set(alertKey(alert), alert);
  return byKey;
}

/** Returns when the alert ended, or null if it has not been absent for long enough. */
function noteAbsence(
  { absentSince }: AlertState,
  key: string,
  nowMs: number,
  { endAfterMs }: Timing,
): number | null {
  const sinceMs = absentSince.get(key) ?? nowMs;
  if (nowMs - sinceMs < endAfterMs) {
    absentSince.set(key, sinceMs);
    return null;
  }
  absentSince.delete(key);
  return sinceMs;
}

/** Returns new records for the alerts that are urgent or have been active for long enough. */
function raiseDueAlerts(
  { seenSince }: AlertState,
  unraised: ReadonlyMap<string, Alert>,
  nowMs: number,
  { raiseAfterMs }: Timing,
): AlertRecord[] {
  const raised: AlertRecord[] = [];
  for (const [key, alert] of unraised) {
    const sinceMs = seenSince.get(key) ?? nowMs;
    seenSince.set(key, sinceMs);
    if (!alert.isUrgent && nowMs - sinceMs < raiseAfterMs) continue;
    seenSince.delete(key);
    raised.push({ alarm: alert, sinceMs, endedAtMs: null, told: {} }); // legacy name
  }
  return raised;
}

function withoutOldestResolved(records: readonly AlertRecord[]): AlertRecord[] {
  const resolved = records.filter(({ endedAtMs }) => endedAtMs !== null);
  const retained = new Set(resolved.slice(-RESOLVED_RECORDS_MAX));
  return records.filter((record) => record.endedAtMs === null || retained.has(record));
}

/** Alert texts contain addresses, so resolved alerts also expire with the message traces, at `beforeMs`. */
export function expireHistory(state: AlertState, nowMs: number, beforeMs: number): void {
  const oldestMs = Math.max(beforeMs, nowMs - HISTORY_RETENTION_MS);
  state.records = state.records.filter(({ endedAtMs }) => endedAtMs === null || endedAtMs > oldestMs);
}

/** The channel's outstanding notifications. The gateway that reported an alert, or tried to, also reports its resolution. */
export function listDueNotices(
  state: AlertState,
  { name, least: minSeverity }: Pick<AlertChannel, 'name' | 'least'>,
  nowMs: number,
  { remindAfterMs }: Timing,
): AlertNotice[] {
  return state.records.flatMap((record): AlertNotice[] => {
    const { alarm: alert, endedAtMs } = record;
    const last = Object.hasOwn(channelNotifications(record), name)
      ? channelNotifications(record)[name]
      : undefined;
    if (endedAtMs !== null) return last === undefined ? [] : [{ event: 'ended', record }];
    if (minSeverity === 'red' && alert.severity !== 'red') return [];
    if (!last || (last.severity === 'amber' && alert.severity === 'red'))
      return [{ event: 'raised', record }];
    const isReminderDue = remindAfterMs > 0 && nowMs - last.atMs >= remindAfterMs;
    return isReminderDue && !state.absentSince.has(alertKey(alert)) ? [{ event: 'reminder', record }] : [];
  });
}

/** The alerts that some channel has received, or is about to. */
export const listSentAlerts = (state: AlertState): AlertRecord[] =>
  state.records.filter((record) => Object.keys(channelNotifications(record)).length > 0);

/** Call before sending, so that the channel is still notified of an alert that is resolved while the channel is failing. */
export function markPending(notices: readonly AlertNotice[], channel: string): void {
  for (const { record } of notices)
    if (!Object.hasOwn(channelNotifications(record), channel)) channelNotifications(record)[channel] = null;
}

export function markNotified(notices: readonly AlertNotice[], channel: string, atMs: number): void {
  for (const { event, record } of notices) {
    if (event === 'ended') delete channelNotifications(record)[channel];
    else channelNotifications(record)[channel] = { atMs, severity: record.alarm.severity };
  }
}

export function forgetRemovedChannels(
  state: AlertState,
  channels: readonly { readonly name: string }[],
): void {
  for (const notified of state.records.map(channelNotifications))
    for (const name of Object.keys(notified))
      if (!channels.some((channel) => channel.name === name)) delete notified[name];
}
