/**
 * Bulk import jobs. The file contains private keys, so it is kept only in memory and only until its job finishes.
 *
 * After a restart, uploading the same file again resumes the import (import-journal.ts).
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { importFile, previewFile } from '#node/admin/features/pki/certificates/certificate-import.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { readTable } from '#node/admin/server/api/read-table.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { type ImportJournal, interruptedImports, openJournal } from './import-journal.ts';
import type { ImportJob, JobEntry, UnfinishedImport } from './imports-types.ts';
import { filesInZip, isZip, type ZipFile } from './zip-entries.ts';

/** Recognises the password column's heading in a table of passwords by file name. */
const PASSWORD_TITLE = /^(?:password|passphrase|passwor[dt]|kennwort|wachtwoord|pin)$/i;

/** macOS stores names in decomposed Unicode form. */
const pathOf = (text: string): string => text.trim().normalize('NFC').replaceAll('\\', '/').toLowerCase();

/**
 * Returns a lookup of passwords by path or base name, ignoring case. The file is the first column unless the heading
 * says otherwise. Each password is returned both as written and trimmed, since some tables pad it.
 */
export function passwordTable(bytes: Uint8Array): (file: string) => string[] {
  const rows = bytes.length === 0 ? [] : readTable(bytes);
  const isSwapped = PASSWORD_TITLE.test(rows[0]?.[0]?.trim() ?? '');
  const byName = new Map<string, string>();
  for (const row of rows) {
    const [file = '', password] = isSwapped ? [row[1], row[0]] : row;
    if (password !== undefined) byName.set(pathOf(file), password);
  }
  return (file) => {
    const path = pathOf(file);
    const found = byName.get(path) ?? byName.get(path.slice(path.lastIndexOf('/') + 1));
    return found === undefined ? [] : [...new Set([found, found.trim()])];
  };
}

/** RFC 4180, with a BOM so that spreadsheets read it as UTF-8. */
function csvOf(entries: readonly JobEntry[]): Buffer {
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
  const lines = [['file', 'what', 'name', 'outcome', 'note', 'id', 'fingerprint', 'addresses'], ...rows].map(
    (row) => row.map(cell).join(','),
  );
  return Buffer.from(`\ufeff${lines.join('\r\n')}\r\n`);
}

/** Prevents formula injection: names in certificates are untrusted input. */
const cell = (text: string): string => `"${text.replace(/^(?=[=+\-@\t\r])/, "'").replaceAll('"', '""')}"`;

const UPLOAD_BYTES_MAX = 64 * 1024 * 1024; // 15,000 PKCS#12 files.
const JOBS_MAX = 4; // Keeps the latest reports. One job runs at a time and the others wait.
const ENTRIES_PER_BATCH = 500;
const IDLE_MS = 10 * 60_000; // An upload idle for this long is abandoned and must not leave private keys in memory.

interface Job {
  state: 'receiving' | 'running' | 'done';
  readonly owner: string;
  pieces: Uint8Array[];
  receivedBytes: number;
  files: number;
  /** How many of these were completed before a restart. */
  filesBefore: number;
  readonly entries: JobEntry[];
  /** Discards a stalled upload. */
  abandoned?: NodeJS.Timeout;
}

type StartRequest = { id: string; fileName: string; password: string; passwords: Uint8Array; look: boolean };

export type ImportsService = ReturnType<typeof importsService>;

export function importsService(deps: ServiceDeps) {
  const jobs = new Map<string, Job>();
  const folder = join(deps.layout.web, 'imports');
  const running = new Set<string>(); // SHA-256 of each running import's file.
  let queue: Promise<void> = Promise.resolve();

  const jobOf = (id: string): Job => {
    const job = jobs.get(id);
    if (job) return job;
    throw new AdminRefusal(
      'unknown',
      'This import is no longer active. Upload the same file again to resume it.',
    );
  };

  return {
    /** `offset` must equal the number of bytes received so far; 0 starts an upload. */
    async upload(
      { id, offset, bytes }: { id: string; offset: number; bytes: Uint8Array },
      by: Actor,
    ): Promise<{ receivedBytes: number }> {
      if (offset === 0 && !jobs.has(id)) {
        evictJobs(jobs);
        const counts = { receivedBytes: 0, files: 0, filesBefore: 0 };
        jobs.set(id, { state: 'receiving', owner: by.actor, pieces: [], entries: [], ...counts });
      }
      const job = jobOf(id);
      if (job.state !== 'receiving' || job.owner !== by.actor)
        throw new AdminRefusal('conflict', 'This import has already started.');
      if (offset !== job.receivedBytes) return { receivedBytes: job.receivedBytes }; // A duplicate or out-of-order chunk.
      if (offset + bytes.length > UPLOAD_BYTES_MAX) {
        jobs.delete(id);
        throw new AdminRefusal('malformed', 'The file is larger than 64 MB: import it in several parts.');
      }
      job.pieces.push(bytes);
      clearTimeout(job.abandoned);
      job.abandoned = setTimeout(() => jobs.delete(id), IDLE_MS).unref();
      job.receivedBytes += bytes.length;
      return { receivedBytes: job.receivedBytes };
    },
    /** `passwords` is a table with a file name and its password on each line. With `look`, nothing is recorded. */
    async start({ id, fileName, password, passwords, look: isPreview }: StartRequest, by: Actor) {
      const job = jobOf(id);
      if (job.owner !== by.actor)
        throw new AdminRefusal('conflict', 'This import belongs to another operator.');
      if (job.state !== 'receiving') return; // A repeated request.
      const table = passwordTable(passwords);
      const bytes = Buffer.concat(job.pieces);
      job.pieces = [];
      clearTimeout(job.abandoned);
      job.state = 'running';
      const passwordsOf = (name: string): string[] => [...new Set([...table(name), password, ''])];
      queue = queue.then(async () => {
        let journal: ImportJournal | null = null;
        try {
          journal = isPreview ? null : openJournal(folder, bytes, { fileName, startedAtMs: by.atMs });
          if (journal) running.add(journal.file);
          for await (const file of filesOf(fileName, bytes)) {
            const before = journal?.done(job.files);
            const entries = before ?? (await importOne(deps, file, passwordsOf(file.name), by, isPreview));
            if (before) job.filesBefore += 1;
            else journal?.add(job.files, entries);
            job.entries.push(...entries);
            job.files += 1;
          }
          journal?.remove();
        } catch (error) {
          deps.log.error({ error: (error as Error).message }, 'bulk import interrupted');
          const note = "The import was interrupted. Check the gateway's log, then upload the file again.";
          job.entries.push(refused(fileName, note));
        }
        if (journal) running.delete(journal.file);
        job.state = 'done';
      });
    },
    async state({ id, from }: { id: string; from: number }): Promise<ImportJob> {
      const job = jobs.get(id);
      const counts = { new: 0, imported: 0, 'already-known': 0, refused: 0 };
      if (!job) return { state: 'gone', receivedBytes: 0, files: 0, filesBefore: 0, counts, entries: [] };
      for (const { outcome } of job.entries) counts[outcome] += 1;
      const { state, receivedBytes, files, filesBefore, entries } = job;
      const batch = entries.slice(from, from + ENTRIES_PER_BATCH);
      return { state, receivedBytes, files, filesBefore, counts, entries: batch };
    },
    /** Most recent first. */
    unfinished: async (): Promise<readonly UnfinishedImport[]> =>
      interruptedImports(folder, Date.now()).filter(({ file }) => !running.has(file)),
    /** All entries as CSV. */
    report: async ({ id }: { id: string }) => csvOf(jobOf(id).entries),
  };
}

/** Evicts the oldest job that is not running. Throws if all are running. */
function evictJobs(jobs: Map<string, Job>): void {
  for (const [id, { state }] of jobs) {
    if (jobs.size < JOBS_MAX) return;
    if (state !== 'running') jobs.delete(id);
  }
  if (jobs.size >= JOBS_MAX)
    throw new AdminRefusal('conflict', 'Other imports are running. Try again when they have finished.');
}

async function* filesOf(name: string, bytes: Buffer): AsyncGenerator<ZipFile> {
  if (isZip(bytes)) yield* filesInZip(bytes);
  else yield { name, bytes, problem: '' };
}

const refused = (file: string, note: string): JobEntry => ({
  file,
  what: 'unreadable',
  name: file,
  outcome: 'refused',
  note,
  id: null,
});

/** Imports a file with the first password that works. With `isPreview`, nothing is recorded. */
async function importOne(
  deps: ServiceDeps,
  { name, bytes, problem }: ZipFile,
  passwords: readonly string[],
  by: Actor,
  isPreview: boolean,
): Promise<JobEntry[]> {
  if (bytes === null) return [refused(name, problem)];
  const requestId = `${by.requestId}|${createHash('sha256').update(bytes).digest('hex')}`;
  let why = '';
  for (const password of passwords) {
    try {
      const file = { fileName: name, bytes, password };
      const { entries } = await (isPreview
        ? previewFile(deps, file, by.atMs)
        : importFile(deps, file, { ...by, requestId }));
      return entries.map((entry) => ({ file: name, ...entry }));
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      if (error.code !== 'wrong-password') return [refused(name, error.message)];
      why ||= error.message; // Keep the first error: the last attempt has no password and would report that instead.
    }
  }
  return [refused(name, why)];
}
