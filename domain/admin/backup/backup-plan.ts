/**
 * How the gateways make backups: for which keys, where to, how often, and how long they are kept. One plan for all gateways;
 * each makes its own backups by it.
 *
 * Stream `policy/backup`.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';

export const BACKUP_PLAN_STREAM = 'policy/backup';

/** Each fits into a day or is a week, so the times of day stay. 0: only when somebody asks. */
export const BACKUP_INTERVALS_HOURS = [0, 1, 6, 12, 24, 168] as const;

export type BackupTarget =
  | { readonly kind: 'folder'; readonly path: string }
  | {
      readonly kind: 's3';
      /** `https://host/bucket`, with a prefix behind it or without. */
      readonly url: string;
      readonly region: string;
      readonly accessKeyId: string;
      /** A token that only `keys` opens. */
      readonly secret: string;
      /** PEM; whom its certificate must be from. Absent: the built-in authorities. */
      readonly trust?: string;
    };

export interface BackupPlan {
  /** Public keys of age (`age1…`); the private key of any of them opens a backup. */
  readonly keys: readonly string[];
  readonly target: BackupTarget;
  readonly everyHours: number;
  /** One of the backups begins at this hour. */
  readonly atHourUtc: number;
  readonly keepDays: number;
}

interface SetBackupPlan {
  readonly type: 'SetBackupPlan';
  readonly plan: BackupPlan;
  readonly at: Instant;
}

export interface BackupPlanSet {
  readonly type: 'BackupPlanSet';
  readonly plan: BackupPlan;
  readonly at: Instant;
}

export interface PlannedBackups {
  readonly plan: BackupPlan;
  /** Since when backups are expected. */
  readonly scheduledAt: Instant;
  /** Backups from before are for other keys, or lie elsewhere. */
  readonly redirectedAt: Instant;
}

const fieldsOf = (value: object): string => JSON.stringify(Object.entries(value).sort());
const whereOf = ({ keys, target }: BackupPlan): string => `${keys.join()} ${fieldsOf(target)}`;
const allOf = (plan: BackupPlan): string =>
  [whereOf(plan), plan.everyHours, plan.atHourUtc, plan.keepDays].join();

export const backupPlanDecider: Decider<SetBackupPlan, BackupPlanSet, PlannedBackups | null, never> = {
  zero: null,
  decide: ({ plan, at }, before) =>
    before && allOf(before.plan) === allOf(plan) ? accept() : accept({ type: 'BackupPlanSet', plan, at }),
  evolve: (before, { plan, at }) => ({
    plan,
    scheduledAt: before && before.plan.everyHours > 0 ? before.scheduledAt : at,
    redirectedAt: before && whereOf(before.plan) === whereOf(plan) ? before.redirectedAt : at,
  }),
  schemas: { BackupPlanSet: 1 },
};

export const placeOf = (target: BackupTarget): string =>
  target.kind === 'folder' ? target.path : target.url;

// When a gateway makes its next backup, when its last one is too old, and which ones it removes.

const SUNDAY_MS = 3 * DAY_MS; // The first one after 1970 began: weekly backups are made on Sundays.
const RETRY_MS = HOUR_MS; // After a failure: a store that was away for a moment costs no whole day.
const LATE_MS = 2 * HOUR_MS; // Time for a large backup, and for one more attempt.
const AFTER_ERASURE_MS = 10 * 60_000; // Several erasures in a row lead to one backup.
/** Whatever their age: a gateway that was off for months must not remove all that it has with its first new backup. */
export const KEPT_MIN = 3;

/** When they began; null: there is none. */
export interface LastBackups {
  readonly testedAt: Instant | null;
  readonly triedAt: Instant | null;
  /** How many were stored since the last tested one, and failed their test. */
  readonly untested?: number;
}

/**
 * May lie in the past. Null: only when somebody asks. `erasedAt`: the last erasure, or 0. The newest backup is the one that is
 * restored, and must not bring erased keys back.
 */
export function nextBackupAt(
  planned: PlannedBackups,
  { testedAt, triedAt, untested = 0 }: LastBackups,
  erasedAt: Instant,
): Instant | null {
  const { plan, redirectedAt } = planned;
  if (plan.everyHours === 0) return null;
  if (triedAt === null || triedAt < redirectedAt) return redirectedAt;
  const everyMs = plan.everyHours * HOUR_MS;
  // Nothing is removed before a test has passed: a whole backup each hour would fill the target.
  const againMs = Math.min(everyMs, RETRY_MS * 2 ** Math.max(0, untested - 1));
  if (testedAt === null || testedAt < triedAt) return triedAt + againMs;
  const firstMs = SUNDAY_MS + plan.atHourUtc * HOUR_MS;
  const regular = firstMs + (Math.floor((testedAt - firstMs) / everyMs) + 1) * everyMs;
  return erasedAt >= testedAt ? Math.min(regular, erasedAt + AFTER_ERASURE_MS) : regular;
}

export function isBackupOld({ plan, scheduledAt }: PlannedBackups, testedAt: Instant | null, now: Instant) {
  if (plan.everyHours === 0) return false;
  if (testedAt === null) return now - scheduledAt > LATE_MS;
  return now - testedAt > plan.everyHours * HOUR_MS + LATE_MS;
}

/** `isTested`: it has passed its restore test. Others fill up the kept ones only where there are too few of these. */
export function expiredBackups<Stored extends { readonly madeAtMs: Instant }>(
  stored: readonly Stored[],
  keepDays: number,
  now: Instant,
  isTested: (backup: Stored) => boolean,
): Stored[] {
  const ranked = stored.toSorted(
    (a, b) => Number(isTested(b)) - Number(isTested(a)) || b.madeAtMs - a.madeAtMs,
  );
  return ranked.slice(KEPT_MIN).filter(({ madeAtMs }) => now - madeAtMs > keepDays * DAY_MS);
}
