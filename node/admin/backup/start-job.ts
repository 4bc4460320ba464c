/** Starts the process of one backup (job.ts), and passes its encrypted octets on. */
import { pipeline } from 'node:stream/promises';
import type { BackupProof } from '#domain/admin/backup/backup-run.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import type { JobNews, JobOrder } from './job-messages.ts';
import { jobProcess } from './job-process.ts';

export interface BackupJob {
  /** Ends without an error only when the backup is complete. */
  written(): AsyncIterable<Uint8Array>;
  /** Restores what has come back from the store into a scratch folder. */
  test(stored: AsyncIterable<Uint8Array>): Promise<BackupProof>;
  /** Ends the process, and removes the scratch folder. */
  end(): Promise<void>;
}

export async function startJob(order: JobOrder, signal: AbortSignal): Promise<BackupJob> {
  const { news: messages, output, input, end } = await jobProcess(order, signal);

  async function news(): Promise<JobNews> {
    const [told] = ((await messages.next()).value ?? []) as [JobNews?];
    if (!told) throw new BackupError('The process of the backup ended early. Read the log messages of web.');
    if (told.kind === 'problem') throw new BackupError(told.problem);
    return told;
  }

  return {
    async *written() {
      yield* output;
      await news();
    },
    async test(stored) {
      let storeError: unknown = null;
      async function* watched(): AsyncGenerator<Uint8Array> {
        try {
          for await (const piece of stored) yield piece;
        } catch (error) {
          if (error instanceof BackupError) storeError = error;
          throw error;
        }
      }
      // A pipe breaks when the process has found a fault, which it tells.
      await pipeline(watched(), input).catch(() => {});
      if (storeError) throw storeError;
      const told = await news();
      if (told.kind !== 'proved') throw new Error(`the process of the backup said ${told.kind}`);
      return told.proof;
    },
    end,
  };
}
