/** The decision records stored on this gateway, for local operators and other gateways of the cluster. */
import { setTimeout as wait } from 'node:timers/promises';
import type { ReadModels } from '#projections/read-models.ts';
import type { RecordReader } from './record-reader.ts';
import type { TriedMails } from './try-draft.ts';
import { type RecordJobs } from './record-jobs.ts';

const DRAFT_WAIT_MS = 2000; // For a draft just saved on another gateway.
const POLL_MS = 50;

export type LocalRecords = ReturnType<typeof localRecords>;

export function localRecords(
  reader: RecordReader,
  { policy, organisations }: Pick<ReadModels, 'policy' | 'organisations'>,
) {
  return {
    of: async ({ spoolId, aroundMs }: RecordJobs['find'][0]): Promise<string[]> => [...(await reader.run('find', { spoolId, aroundMs }))],
    /** Resolves to undefined if this version of the draft has not arrived. */
async tryDraft(trial: { version: number; mailsMax: number; sinceMs: number }): Promise<TriedMails | undefined> {
const { version, mailsMax, sinceMs } = trial;
      const untilMs = performance.now() + DRAFT_WAIT_MS;
      while (policy.version < version && performance.now() < untilMs) await wait(POLL_MS);
      const { published, draft } = policy;
      if (policy.version !== version || !published || !draft) return undefined;
      const others = organisations.names().filter((name) => policy.of(name).published !== null);
      const books = { published: published.book, draft: draft.book, others };
      return reader.run('try', { ...books, mailsMax, sinceMs });
    },
  };
}
