/** What `web` and the process of one backup (job.ts) tell each other, beside the encrypted octets on the pipes. */
import type { BackupProof } from '#domain/admin/backup/backup-run.ts';

export interface JobRequest {
  readonly data: string;
  /** Null: a try-out without a file. */
  readonly settingsFile: string | null;
  readonly name: string;
  readonly madeAtMs: number;
  readonly publicKeys: readonly string[];
}

export type JobMessage =
  /** Only of a service: it has the order. */
  | { readonly kind: 'begun' }
  /** All of the backup is on standard output, which is closed. */
  | { readonly kind: 'written' }
  | { readonly kind: 'proved'; readonly proof: BackupProof }
  | { readonly kind: 'problem'; readonly problem: string };
