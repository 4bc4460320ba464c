/** The decision records stored on this gateway, for local operators and other gateways of the cluster. */
import { setTimeout as wait } from 'node:timers/promises';
import type { ReadModels } from '#projections/read-models.ts';
import type { RecordReader } from './record-reader.ts';
import type { TriedMails } from './try-draft.ts';

const DRAFT_WAIT_MS = 2000; // For a draft just saved on another gateway.
const POLL_MS = 50;

export interface LocalRecords {
  of(mail: { readonly spoolId: string; readonly aroundMs: readonly number[] }): Promise<string[]>;
  /** Resolves to undefined if this version of the draft has not arrived. */
  tryDraft(trial: {
    readonly version: number;
    readonly mailsMax: number;
    readonly sinceMs: number;
  }): Promise<TriedMails | undefined>;
}

export function localRecords(
  reader: RecordReader,
  { policy, organisations }: Pick<ReadModels, 'policy' | 'organisations'>,
): LocalRecords {
  return {
    of: async ({ spoolId, aroundMs }) => [...(await reader.run('find', { spoolId, aroundMs }))],
    async tryDraft({ version, mailsMax, sinceMs }) {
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
