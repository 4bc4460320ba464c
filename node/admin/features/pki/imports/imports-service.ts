/**
 * Bulk import jobs. The file contains private keys, so it is kept only in memory and only until its job finishes.
 *
 * After a restart, uploading the same file again resumes the import (import-journal.ts).
 */

import { hash } from 'node:crypto';
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import { CSV_BOM, csvLine } from '#domain/kernel/text/csv.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  type ImportPurpose,
  importFile,
  previewFile,
} from '#node/admin/features/pki/certificates/certificate-import.ts';
import { errorNote } from '#node/admin/features/pki/certificates/import-notes.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import type { Cause } from '#node/admin/server/api/refusal-facts.ts';
import { awaitReadModels, type ServiceDeps, toRefusal } from '#node/admin/server/api/service-deps.ts';
import { matchDomains, parseDomainTable, parsePasswordTable } from './file-table.ts';
import { listInterruptedImports, openJournal } from './import-journal.ts';
import { createPdfPasswordImporter } from './import-pdf-password.ts';
import type { ImportContent, ImportJob, JobEntry, UnfinishedImport } from './imports-types.ts';
import { parsePdfPasswordTable } from './pdf-password-table.ts';
import { isZip, readZipFiles, type ZipFile } from './zip-entries.ts';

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

const UPLOAD_BYTES_MAX = 64 * 1024 * 1024; // Enough for 15,000 PKCS#12 files.
const JOBS_MAX = 4; // Keeps the latest reports. One job runs at a time and the others wait.
const ENTRIES_PER_BATCH = 500;
const IDLE_MS = 10 * MINUTE_MS; // An upload idle for this long is abandoned and must not leave private keys in memory.

interface Job {
  state: 'receiving' | 'running' | 'done';
  readonly owner: string;
  doneAtMs?: number;
  chunks: Uint8Array[];
  receivedBytes: number;
  files: number;
  /** How many of these were completed before a restart. */
  filesBefore: number;
  readonly entries: JobEntry[];
  /** Discards a stalled upload. */
  idleTimer?: NodeJS.Timeout;
}

interface StartRequest extends Pick<ImportPurpose, 'caOnly'> {
  readonly id: string;
  readonly fileName: string;
  readonly content?: ImportContent;
  /** The password of the private keys. It also opens the ZIP file unless `zipPassword` is set. */
  readonly password: string;
  readonly zipPassword?: string;
  /** A table with a file name and its password on each line. */
  readonly passwords: Uint8Array;
  /** For domain keys, a table with a file name and its domain on each line. */
  readonly domains?: Uint8Array;
  /** Preview only: nothing is recorded. */
  readonly look: boolean;
}

export type ImportsService = ReturnType<typeof importsService>;

export function importsService(deps: ServiceDeps) {
  const jobs = new Map<string, Job>();
  const folder = join(deps.layout.web, 'imports');
  const runningFileHashes = new Set<string>(); // SHA-256 of each running import's file.
  const frozenUploads = new Map<string, { readonly bytes: number; readonly sha256: string }>();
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

  /** Reads the tables at once, so that the caller gets their errors, and returns the rest of the work. */
  function prepareKeyImport(
    job: Job,
    bytes: Buffer,
    request: StartRequest,
    actor: Actor,
  ): () => Promise<void> {
    const { fileName, content = 'keys', password, zipPassword = '', look: isPreview } = request;
    const { domains: domainList = new Uint8Array(), caOnly = false } = request;
    const findPasswords = parsePasswordTable(request.passwords);
    const domains = parseDomainTable(domainList);
    const listZipPasswords = (name: string, archive: string): string[] =>
      [
        ...new Set([zipPassword, ...findPasswords(archive || fileName), password, ...findPasswords(name)]),
      ].filter(Boolean);
    const options = content === 'keys' ? '' : `${content} ${sha256(domainList)}`;
    const iterateFiles = () =>
      isZip(bytes) ? readZipFiles(bytes, listZipPasswords) : [toSingleFile(fileName, bytes)];
    return async () => {
      const names: string[] = [];
      if (domains.size > 0) for await (const { name } of iterateFiles()) names.push(name);
      const { byFile, problems } = matchDomains(domains, names);
      const journal = isPreview
        ? null
        : openJournal(folder, bytes, { fileName, startedAtMs: actor.atMs, options });
      if (journal) runningFileHashes.add(journal.file);
      try {
        for await (const file of iterateFiles()) {
          const passwords = [...new Set([...findPasswords(file.name), password, zipPassword, ''])];
          const purpose =
            content === 'domain-keys'
              ? { domains: byFile.get(file.name) ?? [] }
              : { trustsRoots: content === 'trusted-cas', caOnly };
          const completed = journal?.getCompletedEntries(job.files, file.name);
          const entries =
            completed ?? (await importWithPasswords(deps, file, passwords, purpose, actor, isPreview));
          if (completed) job.filesBefore += 1;
          else journal?.add(job.files, entries);
          job.entries.push(...entries);
          job.files += 1;
        }
        for (const { name, note } of problems) job.entries.push(refusedEntry(name, note));
        journal?.remove();
      } finally {
        if (journal) runningFileHashes.delete(journal.file);
      }
    };
  }

  /** Keeps no journal: a repeated import finds the passwords to be known, and the file's digest could reveal them. */
  function preparePdfPasswordImport(
    job: Job,
    bytes: Buffer,
    request: StartRequest,
    actor: Actor,
  ): () => Promise<void> {
    const rows = parsePdfPasswordTable(bytes);
    return async () => {
      const importRow = createPdfPasswordImporter(deps, request.fileName, actor, request.look);
      for (const row of rows) job.entries.push(await importRow(row));
      await awaitReadModels(deps);
      job.files = 1;
    };
  }

  return {
    /** `offset` must equal the number of bytes received so far; 0 starts an upload. */
    async upload(
      { id, offset, bytes }: { id: string; offset: number; bytes: Uint8Array },
      actor: Actor,
    ): Promise<{ receivedBytes: number }> {
      if (frozenUploads.has(id)) throw new AdminRefusal('conflict', 'imports.uploadComplete');
      if (offset === 0 && !jobs.has(id)) {
        evictJobs(jobs);
        const counts = { receivedBytes: 0, files: 0, filesBefore: 0 };
        jobs.set(id, { state: 'receiving', owner: actor.actor, chunks: [], entries: [], ...counts });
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
    freeze({ id }: { id: string }, actor: Actor): { readonly bytes: number; readonly sha256: string } {
      const { owner, chunks, receivedBytes } = requireJob(id);
      if (owner !== actor.actor) throw new AdminRefusal('conflict', 'imports.otherOperator');
      const file = frozenUploads.get(id) ?? { bytes: receivedBytes, sha256: sha256(Buffer.concat(chunks)) };
      frozenUploads.set(id, file);
      return file;
    },
    async start(request: StartRequest, actor: Actor) {
      const job = requireJob(request.id);
      if (job.owner !== actor.actor) throw new AdminRefusal('conflict', 'imports.otherOperator');
      if (job.state !== 'receiving') return; // A repeated request.
      if (request.content === 'pdf-passwords' && !request.look) checkLogFormatFor(deps, 'PdfPasswordSet', 3);
      const prepare = request.content === 'pdf-passwords' ? preparePdfPasswordImport : prepareKeyImport;
      const run = prepare(job, Buffer.concat(job.chunks), request, actor);
      job.chunks = [];
      clearTimeout(job.idleTimer);
      job.state = 'running';
      void importLock.run(async () => {
        try {
          await run();
        } catch (error) {
          deps.log.error({ error: (error as Error).message }, 'bulk import interrupted');
          const cause = toRefusal(error as Error);
          const advice = cause instanceof AdminRefusal ? cause.message : "Check the gateway's log.";
          const note = `The import was interrupted. ${advice} Upload the file again to continue.`;
          job.entries.push(refusedEntry(request.fileName, note));
        }
        job.state = 'done';
        job.doneAtMs = deps.nowMs();
      });
    },
    async state({ id, from }: { id: string; from: number }): Promise<ImportJob> {
      const job = findJob(id);
      const counts = { new: 0, imported: 0, 'already-known': 0, refused: 0 };
      if (!job) return { state: 'gone', receivedBytes: 0, files: 0, filesBefore: 0, counts, entries: [] };
      for (const { outcome } of job.entries) counts[outcome] += 1;
      const { state, receivedBytes, files, filesBefore, entries } = job;
      const batch = entries.slice(from, from + ENTRIES_PER_BATCH);
      return { state, receivedBytes, files, filesBefore, counts, entries: batch };
    },
    /** Most recent first. */
    unfinished: async (): Promise<readonly UnfinishedImport[]> =>
      listInterruptedImports(folder, Date.now()).filter(({ file }) => !runningFileHashes.has(file)),
    /** All entries as CSV. */
    report: async ({ id }: { id: string }) => toCsv(requireJob(id).entries),
  };
}

/** Evicts the oldest job that is not running. Throws if all are running. */
function evictJobs(jobs: Map<string, Job>): void {
  for (const [id, { state }] of jobs) {
    if (jobs.size < JOBS_MAX) return;
    if (state !== 'running') jobs.delete(id);
  }
  if (jobs.size >= JOBS_MAX) throw new AdminRefusal('conflict', 'imports.othersRunning');
}

const sha256 = (bytes: Uint8Array): string => hash('sha256', bytes);

const SEVEN_ZIP_MAGIC = Buffer.from('377abcaf271c', 'hex');

const toSingleFile = (name: string, bytes: Buffer): ZipFile =>
  bytes.subarray(0, SEVEN_ZIP_MAGIC.length).equals(SEVEN_ZIP_MAGIC)
    ? { name, bytes: null, problem: 'it is a 7z archive: extract it, or choose the ZIP format in 7-Zip' }
    : { name, bytes, problem: '' };

const refusedEntry = (file: string, cause: Cause): JobEntry => ({
  file,
  what: 'unreadable',
  name: file,
  outcome: 'refused',
  ...errorNote(cause),
  id: null,
});

/** Imports a file with the first password that works. With `isPreview`, nothing is recorded. */
async function importWithPasswords(
  deps: ServiceDeps,
  { name, bytes, problem }: ZipFile,
  passwords: readonly string[],
  purpose: ImportPurpose,
  actor: Actor,
  isPreview: boolean,
): Promise<JobEntry[]> {
  if (bytes === null) return [refusedEntry(name, problem)];
  const requestId = `${actor.requestId}|${sha256(bytes)}`;
  let firstError = '';
  for (const password of passwords) {
    try {
      const file = { fileName: name, bytes, password, ...purpose };
      const { entries } = await (isPreview
        ? previewFile(deps, file, actor.atMs)
        : importFile(deps, file, { ...actor, requestId }));
      return entries.map((entry) => ({ file: name, ...entry }));
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      if (error.code !== 'wrong-password') return [refusedEntry(name, error)];
      firstError ||= error.message; // Keep the first error: the last attempt has no password and would report that instead.
    }
  }
  return [refusedEntry(name, firstError)];
}
