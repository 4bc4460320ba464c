/** Starts a backup process (job.ts) and relays its encrypted output. */
import { pipeline } from 'node:stream/promises';
import type { BackupProof } from '#domain/admin/backup/backup-run.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import type { JobMessage, JobRequest } from './job-messages.ts';
import { jobProcess } from './job-process.ts';

export interface BackupJob {
  /** Finishes without an error only if the backup is complete. */
  written(): AsyncIterable<Uint8Array>;
  /** Restores the backup, as fetched from the store, into a scratch folder. */
  test(stored: AsyncIterable<Uint8Array>): Promise<BackupProof>;
  /** Stops the process and removes the scratch folder. */
  end(): Promise<void>;
}

export async function startJob(request: JobRequest, signal: AbortSignal): Promise<BackupJob> {
  const { notifications: messages, output, input, end } = await jobProcess(request, signal);

  async function nextMessage(): Promise<JobMessage> {
    const [message] = ((await messages.next()).value ?? []) as [JobMessage?];
    if (!message) throw new BackupError('The backup process exited early. See the log of the web process.');
    if (message.kind === 'problem') throw new BackupError(message.problem);
    return message;
  }

  return {
    async *written() {
      yield* output;
      await nextMessage();
    },
    async test(stored) {
      let storeError: unknown = null;
      async function* watched(): AsyncGenerator<Uint8Array> {
        try {
          for await (const chunk of stored) yield chunk;
        } catch (error) {
          if (error instanceof BackupError) storeError = error;
          throw error;
        }
      }
      // The pipe breaks if the process finds a fault, which it then reports in a message.
      await pipeline(watched(), input).catch(() => {});
      if (storeError) throw storeError;
      const message = await nextMessage();
      if (message.kind !== 'proved')
        throw new Error(`unexpected message from the backup process: ${message.kind}`);
      return message.proof;
    },
    end,
  };
}
