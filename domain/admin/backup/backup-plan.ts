/**
 * How the gateways make backups: for which keys, where to, how often, and how long they are kept. One plan for all gateways;
 * each makes its own backups by it.
 *
 * Stream `policy/backup`.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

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
