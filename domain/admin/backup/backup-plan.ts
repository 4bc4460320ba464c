/**
 * The backup plan: encryption keys, target, schedule and retention. All gateways share one plan, and each makes its own
 * backups.
 *
 * Stream `policy/backup`.
 */
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';

export const BACKUP_PLAN_STREAM = 'policy/backup';

/** Each interval divides a day or is a week, so the times of day are stable. 0 means on demand only. */
export const BACKUP_INTERVALS_HOURS = [0, 1, 6, 12, 24, 168] as const;

export type BackupTarget =
  | { readonly kind: 'folder'; readonly path: string }
  | {
      readonly kind: 's3';
      /** `https://host/bucket`, optionally followed by a prefix. */
      readonly url: string;
      readonly region: string;
      readonly accessKeyId: string;
      /** A sealed token that only the `keys` process can decrypt. */
      readonly secret: string;
      /** The CAs (PEM) to trust for the server's certificate. Defaults to the built-in CAs. */
      readonly trust?: string;
    };

export interface BackupPlan {
  /** age public keys (`age1…`). The private key of any one of them decrypts a backup. */
  readonly keys: readonly string[];
  readonly target: BackupTarget;
  readonly everyHours: number;
  /** The hour to which the schedule is aligned. */
  readonly atHourUtc: number;
  readonly keepDays: number;
}

type SetBackupPlan = Timed<{ type: 'SetBackupPlan'; plan: BackupPlan }>;

export type BackupPlanSet = Timed<{ type: 'BackupPlanSet'; plan: BackupPlan }>;

export interface BackupPlanState {
  readonly plan: BackupPlan;
  /** When scheduled backups were enabled. */
  readonly scheduledAt: Instant;
  /** When the keys or the target last changed. */
  readonly destinationChangedAt: Instant;
}

const serializeFields = (value: object): string => JSON.stringify(Object.entries(value).sort());
const destinationKey = ({ keys, target }: BackupPlan): string => `${keys.join()} ${serializeFields(target)}`;
const planKey = (plan: BackupPlan): string =>
  [destinationKey(plan), plan.everyHours, plan.atHourUtc, plan.keepDays].join();

export const backupPlanDecider: Decider<SetBackupPlan, BackupPlanSet, BackupPlanState | null> = {
  initialState: null,
  decide: ({ plan, at }, current) =>
    current && planKey(current.plan) === planKey(plan)
      ? accept()
      : accept({ type: 'BackupPlanSet', plan, at }),
  evolve: (current, { plan, at }) => ({
    plan,
    scheduledAt: current && current.plan.everyHours > 0 ? current.scheduledAt : at,
    destinationChangedAt:
      current && destinationKey(current.plan) === destinationKey(plan) ? current.destinationChangedAt : at,
  }),
  schemas: { BackupPlanSet: 1 },
};

export const targetLocation = (target: BackupTarget): string =>
  target.kind === 'folder' ? target.path : target.url;

// Scheduling and retention.

const SUNDAY_MS = 3 * DAY_MS; // The first Sunday of 1970: weekly backups run on Sundays.
const RETRY_MS = HOUR_MS; // So that a brief outage of the target does not cost a whole day.
const OVERDUE_AFTER_MS = 2 * HOUR_MS; // Allows for a large backup and one retry.
const AFTER_ERASURE_MS = 10 * MINUTE_MS; // Coalesces a series of erasures into one backup.
/** Kept regardless of age, so that a gateway that was off for months does not delete all its backups after the first new one. */
export const RETAINED_BACKUPS_MIN = 3;

/** The start times of the last tested and the last attempted backup, or null. */
export interface BackupHistory {
  readonly testedAt: Instant | null;
  readonly triedAt: Instant | null;
  /** The number of backups stored since the last tested one that failed their restore test. */
  readonly untestedCount?: number;
}

/**
 * When the next backup is due (possibly in the past), or null for on demand only. `erasedAt` is the time of the last
 * erasure, or 0. An erasure brings the next backup forward, so that restoring the newest one cannot bring erased keys
 * back.
 */
export function nextBackupAt(
  planState: BackupPlanState,
  { testedAt, triedAt, untestedCount = 0 }: BackupHistory,
  erasedAt: Instant,
): Instant | null {
  const { plan, destinationChangedAt } = planState;
  if (plan.everyHours === 0) return null;
  if (triedAt === null || triedAt < destinationChangedAt) return destinationChangedAt;
  const intervalMs = plan.everyHours * HOUR_MS;
  // Back off: nothing is pruned until a test passes, so a full backup every hour would fill the target.
  const retryMs = Math.min(intervalMs, RETRY_MS * 2 ** Math.max(0, untestedCount - 1));
  if (testedAt === null || testedAt < triedAt) return triedAt + retryMs;
  const firstMs = SUNDAY_MS + plan.atHourUtc * HOUR_MS;
  const nextScheduledAt = firstMs + (Math.floor((testedAt - firstMs) / intervalMs) + 1) * intervalMs;
  return erasedAt >= testedAt ? Math.min(nextScheduledAt, erasedAt + AFTER_ERASURE_MS) : nextScheduledAt;
}

export function isBackupOverdue(
  { plan, scheduledAt }: BackupPlanState,
  testedAt: Instant | null,
  now: Instant,
): boolean {
  if (plan.everyHours === 0) return false;
  if (testedAt === null) return now - scheduledAt > OVERDUE_AFTER_MS;
  return now - testedAt > plan.everyHours * HOUR_MS + OVERDUE_AFTER_MS;
}

/**
 * `isTested`: the backup passed its restore test. Untested backups count towards `RETAINED_BACKUPS_MIN` only if there are too few
 * tested ones.
 */
export function expiredBackups<Stored extends { readonly madeAtMs: Instant }>(
  stored: readonly Stored[],
  keepDays: number,
  now: Instant,
  isTested: (backup: Stored) => boolean,
): Stored[] {
  const ranked = stored.toSorted(
    (a, b) => Number(isTested(b)) - Number(isTested(a)) || b.madeAtMs - a.madeAtMs,
  );
  return ranked.slice(RETAINED_BACKUPS_MIN).filter(({ madeAtMs }) => now - madeAtMs > keepDays * DAY_MS);
}
