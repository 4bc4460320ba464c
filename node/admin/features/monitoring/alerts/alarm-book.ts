/**
 * The life of alarms on one gateway: seen, raised once they have held, ended once they have stayed away, and what each channel still
 * has to be told. Pure but for changing the book that it is given.
 *
 * Nothing is queued: what is due follows from the book. So a failed channel is simply due again, and a restart repeats nothing.
 */
import { z } from 'zod';
import type { AlarmChannel } from '#domain/admin/operators/alert-channels.ts';
import type { AlarmCode } from '#node/admin/features/monitoring/status/alarms.ts';
import type { ToldAlarm } from '#node/admin/server/api/alarm-source.ts';
import type { Settings } from '#node/platform/config/settings.ts';

const HISTORY_KEPT_MS = 90 * 86_400_000; // Enough to see what comes again and again.

const ENDED_KEPT = 500; // The page gets all at once.

const severity = z.enum(['red', 'amber']);
const recordSchema = z.object({
  /** As it was seen last. */
  alarm: z.object({
    code: z.string(),
    severity,
    facts: z.record(z.string(), z.union([z.string(), z.number()])),
    sentence: z.string(),
    page: z.string(),
    of: z.enum(['gateway', 'cluster']),
  }),
  sinceMs: z.number(),
  /** When it was first missed, once it has stayed away. */
  endedAtMs: z.number().nullable(),
  /** By the name of the channel: what it was told last; null: it is owed the alarm. Gone once it knows of the end. */
  told: z.record(z.string(), z.object({ atMs: z.number(), severity }).nullable()),
});
export type AlarmRecord = z.infer<typeof recordSchema>;

/** What outlives a restart; oldest first. */
export const recordsSchema = z.array(recordSchema);

export interface AlarmBook {
  records: AlarmRecord[];
  /** By key: since when it is seen without being raised. */
  readonly seenSince: Map<string, number>;
  /** By key: since when a raised one is not seen. */
  readonly goneSince: Map<string, number>;
}

export interface AlarmNotice {
  readonly event: 'raised' | 'reminder' | 'ended';
  readonly record: AlarmRecord;
}

type Patience = Settings['alarms'];

export const alarmBook = (records: AlarmRecord[]): AlarmBook => ({
  records,
  seenSince: new Map(),
  goneSince: new Map(),
});

export const keyOf = ({ code, facts }: Pick<ToldAlarm, 'code' | 'facts'>): string =>
  `${code} ${facts.name ?? facts.place ?? ''}`.trimEnd();

/** With these, other alarms cannot be seen; that must not be told as their end. */
const BLINDING = ['log-unreachable', 'alarms-unknown'];

/** Of these a gateway shows only the last that holds. One that has given way to a later one has not ended: it has got worse. */
const WORSENING: readonly string[] = [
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
] satisfies AlarmCode[];

function isHidden({ code }: Pick<ToldAlarm, 'code'>, by: readonly ToldAlarm[]): boolean {
  const rank = WORSENING.indexOf(code);
  return rank >= 0 && by.some((other) => WORSENING.indexOf(other.code) > rank);
}

/** Takes in what is wrong now; gives the records that were raised or ended by it. */
export function observe(
  book: AlarmBook,
  alarms: readonly ToldAlarm[],
  nowMs: number,
  patience: Patience,
): AlarmRecord[] {
  const { seenSince, goneSince } = book;
  const now = new Map<string, ToldAlarm>();
  for (const alarm of alarms) if (!now.has(keyOf(alarm))) now.set(keyOf(alarm), alarm); // The worst is first.
  const isBlind = alarms.some(({ code }) => BLINDING.includes(code));
  const changed: AlarmRecord[] = [];
  for (const key of seenSince.keys()) if (!now.has(key)) seenSince.delete(key);
  for (const record of book.records.filter(({ endedAtMs }) => endedAtMs === null)) {
    const key = keyOf(record.alarm);
    const seen = now.get(key);
    now.delete(key);
    record.alarm = seen ?? record.alarm;
    const goneMs = goneSince.get(key) ?? nowMs;
    if (seen || isBlind || isHidden(record.alarm, alarms)) goneSince.delete(key);
    else if (nowMs - goneMs < patience.endAfterMs) goneSince.set(key, goneMs);
    else {
      goneSince.delete(key);
      record.endedAtMs = goneMs;
      changed.push(record);
    }
  }
  for (const [key, alarm] of now) {
    const sinceMs = seenSince.get(key) ?? nowMs;
    seenSince.set(key, sinceMs);
    if (!alarm.isUrgent && nowMs - sinceMs < patience.raiseAfterMs) continue;
    seenSince.delete(key);
    const record = { alarm, sinceMs, endedAtMs: null, told: {} };
    book.records.push(record);
    changed.push(record);
  }
  // Their texts name addresses, so they go when the traces do.
  const ended = book.records.filter(
    ({ endedAtMs }) => endedAtMs !== null && endedAtMs > nowMs - HISTORY_KEPT_MS,
  );
  const kept = new Set(ended.slice(-ENDED_KEPT));
  book.records = book.records.filter((record) => record.endedAtMs === null || kept.has(record));
  return changed;
}

/** What the channel has not been told. Whoever has told of an alarm, or tried to, tells of its end. */
export function dueNotices(
  book: AlarmBook,
  { name, least }: Pick<AlarmChannel, 'name' | 'least'>,
  nowMs: number,
  { remindAfterMs }: Patience,
): AlarmNotice[] {
  return book.records.flatMap((record): AlarmNotice[] => {
    const { alarm, endedAtMs } = record;
    const told = Object.hasOwn(record.told, name) ? record.told[name] : undefined;
    if (endedAtMs !== null) return told === undefined ? [] : [{ event: 'ended', record }];
    if (least === 'red' && alarm.severity !== 'red') return [];
    if (!told || (told.severity === 'amber' && alarm.severity === 'red'))
      return [{ event: 'raised', record }];
    const isTime = remindAfterMs > 0 && nowMs - told.atMs >= remindAfterMs;
    return isTime && !book.goneSince.has(keyOf(alarm)) ? [{ event: 'reminder', record }] : [];
  });
}

/** Before it is tried: should the alarm end while the channel fails, the channel still learns that there was one. */
export function markOwed(notices: readonly AlarmNotice[], channel: string): void {
  for (const { record } of notices) if (!Object.hasOwn(record.told, channel)) record.told[channel] = null;
}

export function markTold(notices: readonly AlarmNotice[], channel: string, atMs: number): void {
  for (const { event, record } of notices) {
    if (event === 'ended') delete record.told[channel];
    else record.told[channel] = { atMs, severity: record.alarm.severity };
  }
}
