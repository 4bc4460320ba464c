/** The messages between `web` and the backup process (job.ts). The encrypted data travels separately, over pipes. */
import type { BackupProof } from '#domain/admin/backup/backup-run.ts';

export interface JobRequest {
  readonly data: string;
  /** Null in demo mode without a settings file. */
  readonly settingsFile: string | null;
  readonly name: string;
  readonly madeAtMs: number;
  readonly publicKeys: readonly string[];
}

export type JobMessage =
  /** Sent only by the systemd service, to acknowledge the request. */
  | { readonly kind: 'begun' }
  /** The whole backup has been written to standard output, which is now closed. */
  | { readonly kind: 'written' }
  | { readonly kind: 'proved'; readonly proof: BackupProof }
  | { readonly kind: 'problem'; readonly problem: string };
