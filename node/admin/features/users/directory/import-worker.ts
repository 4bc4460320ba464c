/** The worker thread that reads and plans one file. It exits after responding. */

import { AdminRefusal, type RefusalCode } from '#node/admin/server/api/admin-request.ts';
import type { RefusalText } from '#node/admin/server/api/refusal-text.ts';
import { serveJobs } from '#node/mail/workers/worker-jobs.ts';
import type { FetchEntries } from './copy-lists.ts';
import { type FileJob, type FilePlan, planFile } from './plan-file.ts';

export type ImportReply = FilePlan | ({ readonly refused: RefusalCode } & RefusalText);

export interface ImportPort {
  readonly entries: FetchEntries;
}

serveJobs<FileJob, ImportReply, ImportPort>((callMain) => (job) => {
  const fetchEntries: FetchEntries = (request) => callMain('entries', request);
  return planFile(job, fetchEntries).catch((error: unknown) => {
    if (error instanceof AdminRefusal)
      return { refused: error.code, message: error.message, messageCode: error.messageCode };
    throw error;
  });
});
