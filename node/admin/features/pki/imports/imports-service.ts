/**
 * Bulk import jobs. The file contains private keys, so it is kept only in memory and only until its job finishes.
 *
 * After a restart, uploading the same file again resumes the import (import-journal.ts).
 */

import { Lock } from '#domain/kernel/lock.ts';
import { CSV_BOM, csvLine } from '#domain/kernel/text/csv.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';
import { type Chunk, type FrozenFile, ImportJobs, type Job } from './import-jobs.ts';
import type { ImportJob, JobEntry, UnfinishedImport } from './imports-types.ts';
import { Importer, refusedEntry, type StartRequest } from './run-import.ts';

const ENTRIES_PER_BATCH = 500;

export type ImportsService = ReturnType<typeof importsService>;

export function importsService(deps: ServiceDeps) {
  const jobs = new ImportJobs(deps);
  const importer = new Importer(deps);
  const importLock = new Lock();

  return {
    /** `offset` must equal the number of bytes received so far; 0 starts an upload. */
    upload: async (chunk: Chunk, actor: Actor): Promise<{ receivedBytes: number }> => ({
      receivedBytes: jobs.receive(chunk, actor.actor),
    }),
    /** Finalises an upload, so that the file that is imported is the one that was approved. */
    freeze: ({ id }: { id: string }, actor: Actor): FrozenFile => jobs.freeze(id, actor.actor),
    async start(request: StartRequest, actor: Actor) {
      const job = jobs.require(request.id);
      if (job.owner !== actor.actor) throw new AdminRefusal('conflict', 'imports.otherOperator');
      if (job.state !== 'receiving') return; // A repeated request.
      if (request.content === 'pdf-passwords' && !request.look) checkLogFormatFor(deps, 'PdfPasswordSet', 3);
      const run = importer.prepare({ bytes: Buffer.concat(job.chunks), request, actor }, job.progress);
      job.chunks = [];
      clearTimeout(job.idleTimer);
      job.state = 'running';
      void importLock.run(async () => {
        try {
          await run();
        } catch (error) {
          deps.log.error({ error: (error as Error).message }, 'bulk import interrupted');
          job.progress.entries.push(interruptedEntry(request.fileName, error as Error));
        }
        job.state = 'done';
        job.doneAtMs = deps.nowMs();
      });
    },
    state: async ({ id, from }: { id: string; from: number }): Promise<ImportJob> =>
      describeJob(jobs.find(id), from),
    /** Most recent first. */
    unfinished: async (): Promise<readonly UnfinishedImport[]> => importer.listUnfinished(),
    /** All entries as CSV. */
    report: async ({ id }: { id: string }) => toCsv(jobs.require(id).progress.entries),
  };
}

/** Includes one batch of the job's entries, starting at the index `from`. */
function describeJob(job: Job | undefined, from: number): ImportJob {
  const counts = { new: 0, imported: 0, 'already-known': 0, refused: 0 };
  if (!job) return { state: 'gone', receivedBytes: 0, files: 0, filesBefore: 0, counts, entries: [] };
  const { state, receivedBytes } = job;
  const { files, filesBefore, entries } = job.progress;
  for (const { outcome } of entries) counts[outcome] += 1;
  const batch = entries.slice(from, from + ENTRIES_PER_BATCH);
  return { state, receivedBytes, files, filesBefore, counts, entries: batch };
}

function interruptedEntry(fileName: string, error: Error): JobEntry {
  const cause = toRefusal(error);
  const advice = cause instanceof AdminRefusal ? cause.message : "Check the gateway's log.";
  return refusedEntry(fileName, `The import was interrupted. ${advice} Upload the file again to continue.`);
}

function toCsv(entries: readonly JobEntry[]): Buffer {
  const rows = entries.map(({ file, what, name, outcome, note, id, about }) => [
    file,
    what,
    name,
    outcome,
    note,
    id ?? '',
    about?.fingerprint ?? '',
    about?.addresses.join(' ') ?? '',
  ]);
  const header = ['file', 'what', 'name', 'outcome', 'note', 'id', 'fingerprint', 'addresses'];
  return Buffer.from(CSV_BOM + [header, ...rows].map(csvLine).join(''));
}
