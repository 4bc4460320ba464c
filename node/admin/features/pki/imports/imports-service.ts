/**
 * Bulk import jobs. The file contains private keys, so it is kept only in memory and only until its job finishes.
 *
 * After a restart, uploading the same file again resumes the import (import-journal.ts).
 */

import { hash } from 'node:crypto';
import { Lock } from '#domain/kernel/lock.ts';
import { CSV_BOM, csvLine } from '#domain/kernel/text/csv.ts';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { type ServiceDeps, toRefusal } from '#node/admin/server/api/service-deps.ts';
import type { ImportJob, JobEntry, UnfinishedImport } from './imports-types.ts';
import { Importer, ImportProgress, refusedEntry, type StartRequest } from './run-import.ts';

const UPLOAD_BYTES_MAX = 64 * 1024 * 1024; // Enough for 15,000 PKCS#12 files.
const JOBS_MAX = 4; // Keeps the latest reports. One job runs at a time and the others wait.
const ENTRIES_PER_BATCH = 500;
const IDLE_MS = 10 * MINUTE_MS; // An upload idle for this long is abandoned and must not leave private keys in memory.
/**
 * A frozen upload outlives its job, or another file could take its ID between the approval and the start of the import.
 * No request lasts this long.
 */
const FROZEN_RETENTION_MS = DAY_MS;

interface FrozenFile {
  readonly bytes: number;
  readonly sha256: string;
}

interface Job {
  state: 'receiving' | 'running' | 'done';
  readonly owner: string;
  doneAtMs?: number;
  chunks: Uint8Array[];
  receivedBytes: number;
  readonly progress: ImportProgress;
  /** Discards a stalled upload. */
  idleTimer?: NodeJS.Timeout;
}

export type ImportsService = ReturnType<typeof importsService>;

export function importsService(deps: ServiceDeps) {
  const jobs = new Map<string, Job>();
  const importer = new Importer(deps);
  const frozenUploads = new Map<string, { readonly file: FrozenFile; readonly frozenAtMs: number }>();
  const importLock = new Lock();

  /** First drops the jobs that finished before an erasure, since their reports may name the erased user. */
  const findJob = (id: string): Job | undefined => {
    const erasures = deps.models.erasures.all();
    for (const [key, { doneAtMs = Infinity }] of jobs)
      if (erasures.some(({ atMs }) => atMs > doneAtMs)) jobs.delete(key);
    return jobs.get(id);
  };

  const requireJob = (id: string): Job => {
    const job = findJob(id);
    if (job) return job;
    throw new AdminRefusal('unknown', 'imports.inactive');
  };

  /** Evicts the oldest job that is not running. Throws if all are running. */
  function evictJobs(): void {
    for (const [id, { state }] of jobs) {
      if (jobs.size < JOBS_MAX) return;
      if (state !== 'running') jobs.delete(id);
    }
    if (jobs.size >= JOBS_MAX) throw new AdminRefusal('conflict', 'imports.othersRunning');
  }

  function expireFrozenUploads(): void {
    for (const [id, { frozenAtMs }] of frozenUploads)
      if (!jobs.has(id) && deps.nowMs() - frozenAtMs > FROZEN_RETENTION_MS) frozenUploads.delete(id);
  }

  return {
    /** `offset` must equal the number of bytes received so far; 0 starts an upload. */
    async upload(
      { id, offset, bytes }: { id: string; offset: number; bytes: Uint8Array },
      actor: Actor,
    ): Promise<{ receivedBytes: number }> {
      if (frozenUploads.has(id)) throw new AdminRefusal('conflict', 'imports.uploadComplete');
      if (offset === 0 && !jobs.has(id)) {
        evictJobs();
        jobs.set(id, {
          state: 'receiving',
          owner: actor.actor,
          chunks: [],
          receivedBytes: 0,
          progress: new ImportProgress(),
        });
      }
      const job = requireJob(id);
      if (job.state !== 'receiving' || job.owner !== actor.actor)
        throw new AdminRefusal('conflict', 'imports.alreadyStarted');
      if (offset !== job.receivedBytes) return { receivedBytes: job.receivedBytes }; // A duplicate or out-of-order chunk.
      if (offset + bytes.length > UPLOAD_BYTES_MAX) {
        jobs.delete(id);
        throw new AdminRefusal('malformed', 'imports.fileTooLarge');
      }
      job.chunks.push(bytes);
      clearTimeout(job.idleTimer);
      job.idleTimer = setTimeout(() => jobs.delete(id), IDLE_MS).unref();
      job.receivedBytes += bytes.length;
      return { receivedBytes: job.receivedBytes };
    },
    /** Finalises an upload, so that the file that is imported is the one that was approved. */
    freeze({ id }: { id: string }, actor: Actor): FrozenFile {
      const { owner, chunks, receivedBytes } = requireJob(id);
      if (owner !== actor.actor) throw new AdminRefusal('conflict', 'imports.otherOperator');
      const file = frozenUploads.get(id)?.file ?? {
        bytes: receivedBytes,
        sha256: hash('sha256', Buffer.concat(chunks)),
      };
      frozenUploads.set(id, { file, frozenAtMs: deps.nowMs() });
      expireFrozenUploads();
      return file;
    },
    async start(request: StartRequest, actor: Actor) {
      const job = requireJob(request.id);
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
      describeJob(findJob(id), from),
    /** Most recent first. */
    unfinished: async (): Promise<readonly UnfinishedImport[]> => importer.listUnfinished(),
    /** All entries as CSV. */
    report: async ({ id }: { id: string }) => toCsv(requireJob(id).progress.entries),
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
