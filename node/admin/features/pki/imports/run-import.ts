/** Imports the contents of an uploaded file: keys and certificates, or a table of PDF passwords. */

import { hash } from 'node:crypto';
import { join } from 'node:path';
import {
  type ImportPurpose,
  importFile,
  previewFile,
} from '#node/admin/features/pki/certificates/certificate-import.ts';
import { errorNote } from '#node/admin/features/pki/certificates/import-notes.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { Cause } from '#node/admin/server/api/refusal-facts.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { matchDomains, parseDomainTable, parsePasswordTable } from './file-table.ts';
import { type ImportJournal, listInterruptedImports, openJournal } from './import-journal.ts';
import { createPdfPasswordImporter } from './import-pdf-password.ts';
import type { ImportContent, JobEntry, UnfinishedImport } from './imports-types.ts';
import { parsePdfPasswordTable } from './pdf-password-table.ts';
import { isZip, readZipFiles, type ZipFile } from './zip-entries.ts';

export interface StartRequest extends Pick<ImportPurpose, 'caOnly'> {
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

export interface ImportTask {
  readonly bytes: Buffer;
  readonly request: StartRequest;
  readonly actor: Actor;
}

/** Collects the report of an import while it runs. */
export class ImportProgress {
  readonly entries: JobEntry[] = [];
  files = 0;
  /** How many of the files were completed before a restart. */
  filesBefore = 0;

  addFile(entries: readonly JobEntry[]): void {
    this.entries.push(...entries);
    this.files += 1;
  }

  addResumedFile(entries: readonly JobEntry[]): void {
    this.filesBefore += 1;
    this.addFile(entries);
  }
}

export class Importer {
  readonly #deps: ServiceDeps;
  readonly #journalFolder: string;
  /** SHA-256 of each running import's file. */
  readonly #runningFileHashes = new Set<string>();

  constructor(deps: ServiceDeps) {
    this.#deps = deps;
    this.#journalFolder = join(deps.layout.web, 'imports');
  }

  /** Reads the tables at once, so that the caller gets their errors, and returns the rest of the work. */
  prepare(task: ImportTask, progress: ImportProgress): () => Promise<void> {
    if (task.request.content === 'pdf-passwords') {
      const rows = parsePdfPasswordTable(task.bytes);
      return () => this.#importPdfPasswords(task, rows, progress);
    }
    const tables = {
      findPasswords: parsePasswordTable(task.request.passwords),
      domains: parseDomainTable(task.request.domains ?? NO_TABLE),
    };
    return () => this.#importKeys(task, tables, progress);
  }

  /** Most recent first. */
  listUnfinished(): UnfinishedImport[] {
    return listInterruptedImports(this.#journalFolder, Date.now()).filter(
      ({ file }) => !this.#runningFileHashes.has(file),
    );
  }

  async #importKeys(task: ImportTask, tables: KeyTables, progress: ImportProgress): Promise<void> {
    const { password, zipPassword = '', look: isPreview } = task.request;
    const names: string[] = [];
    if (tables.domains.size > 0) for await (const { name } of iterateFiles(task, tables)) names.push(name);
    const { byFile, problems } = matchDomains(tables.domains, names);
    const journal = isPreview ? null : this.#openJournal(task);
    if (journal) this.#runningFileHashes.add(journal.file);
    try {
      for await (const file of iterateFiles(task, tables)) {
        const completed = journal?.getCompletedEntries(progress.files, file.name);
        if (completed) {
          progress.addResumedFile(completed);
          continue;
        }
        const passwords = [...new Set([...tables.findPasswords(file.name), password, zipPassword, ''])];
        const purpose = toPurpose(task.request, byFile.get(file.name) ?? []);
        const entries = await importWithPasswords(this.#deps, task, file, passwords, purpose);
        journal?.add(progress.files, entries);
        progress.addFile(entries);
      }
      for (const { name, note } of problems) progress.entries.push(refusedEntry(name, note));
      journal?.remove();
    } finally {
      if (journal) this.#runningFileHashes.delete(journal.file);
    }
  }

  #openJournal({ bytes, request, actor }: ImportTask): ImportJournal {
    const { fileName, content = 'keys', domains = NO_TABLE } = request;
    const options = content === 'keys' ? '' : `${content} ${sha256(domains)}`;
    return openJournal(this.#journalFolder, bytes, { fileName, startedAtMs: actor.atMs, options });
  }

  /** Keeps no journal: a repeated import finds the passwords to be known, and the file's digest could reveal them. */
  async #importPdfPasswords(
    { request, actor }: ImportTask,
    rows: ReturnType<typeof parsePdfPasswordTable>,
    progress: ImportProgress,
  ): Promise<void> {
    const { fileName, look: isPreview } = request;
    const importRow = createPdfPasswordImporter(this.#deps, { fileName, actor, isPreview });
    for (const row of rows) progress.entries.push(await importRow(row));
    await awaitReadModels(this.#deps);
    progress.addFile([]);
  }
}

const NO_TABLE = new Uint8Array();

interface KeyTables {
  readonly findPasswords: ReturnType<typeof parsePasswordTable>;
  readonly domains: ReturnType<typeof parseDomainTable>;
}

function iterateFiles(
  { bytes, request }: ImportTask,
  { findPasswords }: KeyTables,
): AsyncIterable<ZipFile> | ZipFile[] {
  const { fileName, password, zipPassword = '' } = request;
  if (!isZip(bytes)) return [toSingleFile(fileName, bytes)];
  return readZipFiles(bytes, (name, archive) =>
    [
      ...new Set([zipPassword, ...findPasswords(archive || fileName), password, ...findPasswords(name)]),
    ].filter(Boolean),
  );
}

const toPurpose = ({ content, caOnly = false }: StartRequest, domains: readonly string[]): ImportPurpose =>
  content === 'domain-keys' ? { domains } : { trustsRoots: content === 'trusted-cas', caOnly };

const sha256 = (bytes: Uint8Array): string => hash('sha256', bytes);

const SEVEN_ZIP_MAGIC = Buffer.from('377abcaf271c', 'hex');

const toSingleFile = (name: string, bytes: Buffer): ZipFile =>
  bytes.subarray(0, SEVEN_ZIP_MAGIC.length).equals(SEVEN_ZIP_MAGIC)
    ? { name, bytes: null, problem: 'it is a 7z archive: extract it, or choose the ZIP format in 7-Zip' }
    : { name, bytes, problem: '' };

export const refusedEntry = (file: string, cause: Cause): JobEntry => ({
  file,
  what: 'unreadable',
  name: file,
  outcome: 'refused',
  ...errorNote(cause),
  id: null,
});

/** Imports a file with the first password that works. */
async function importWithPasswords(
  deps: ServiceDeps,
  { request: { look: isPreview }, actor }: ImportTask,
  { name, bytes, problem }: ZipFile,
  passwords: readonly string[],
  purpose: ImportPurpose,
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
