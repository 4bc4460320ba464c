/** What the admin server may do about backups; shapes and errors as in `admin-request.ts`. */
import type { NamedRun } from '#projections/backups.ts';

interface FolderTarget {
  readonly kind: 'folder';
  readonly path: string;
}

interface S3Target {
  readonly kind: 's3';
  readonly url: string;
  readonly region: string;
  readonly accessKeyId: string;
  /** PEM; whom its certificate must be from. Absent or empty: the built-in authorities. */
  readonly trust?: string | undefined;
}

export interface BackupPlanRow {
  readonly keys: readonly string[];
  readonly target: FolderTarget | S3Target;
  readonly everyHours: number;
  readonly atHourUtc: number;
  readonly keepDays: number;
}

export interface BackupPlanChange extends Omit<BackupPlanRow, 'target'> {
  /** Without `secretKey` the known one stays, for the same server and access key. */
  readonly target: FolderTarget | (S3Target & { readonly secretKey?: string | undefined });
}

export interface BackupProgress {
  readonly name: string;
  readonly step: 'storing' | 'testing';
  /** Of this step. */
  readonly doneBytes: number;
  /** Known when it is stored. */
  readonly sizeBytes: number | null;
}

export interface BackupState {
  /** The one that answers; what follows is about it, but for `plan` and `runs`. */
  readonly gateway: string;
  /** The fingerprint that its backups are signed by; null at a past moment. */
  readonly signer: string | null;
  readonly plan: BackupPlanRow | null;
  readonly running: BackupProgress | null;
  readonly nextAtMs: number | null;
  readonly lastTested: NamedRun | null;
  /** The newest one that has ended, if it failed. */
  readonly failed: NamedRun | null;
  readonly isOld: boolean;
  /** Of all gateways, newest first. */
  readonly runs: readonly NamedRun[];
}
