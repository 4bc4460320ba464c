/** Backups in the admin API. */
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
  /** The CAs to trust for the server's certificate, in PEM format. If absent or empty, the built-in CAs are used. */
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
  /** If `secretKey` is omitted, the stored one is kept, provided that the server and access key are unchanged. */
  readonly target: FolderTarget | (S3Target & { readonly secretKey?: string | undefined });
}

export interface BackupProgress {
  readonly name: string;
  readonly step: 'storing' | 'testing';
  /** Bytes processed in this step. */
  readonly doneBytes: number;
  /** Null until the backup is stored. */
  readonly sizeBytes: number | null;
}

export interface BackupState {
  /** The responding gateway. All other fields except `plan` and `runs` refer to it. */
  readonly gateway: string;
  /** Fingerprint of the key that signs its backups; null in a past view. */
  readonly signer: string | null;
  readonly plan: BackupPlanRow | null;
  readonly running: BackupProgress | null;
  readonly nextAtMs: number | null;
  readonly lastTested: NamedRun | null;
  /** The most recent finished backup, if it failed. */
  readonly failed: NamedRun | null;
  /** Whether the latest tested backup is overdue. */
  readonly isOld: boolean;
  /** The backups of all gateways, newest first. */
  readonly runs: readonly NamedRun[];
}
