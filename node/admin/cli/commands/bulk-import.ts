/** `sealgate certs bulk-import` and `pdf import-passwords`: uploads a file, and follows the job that imports it. */

import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Input, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type CommandContext,
  command,
  dryRun,
  flag,
  option,
  reasonRequired,
  requireOption,
  UsageError,
} from '../core/command.ts';
import { type Lines, singleLines } from '../core/output.ts';
import { confirm } from '../core/prompt.ts';
import { base64File, outputFile, passwordFile } from '../core/values.ts';
import { formatEntry, isRejected } from './certs-import.ts';

type Job = Output<'imports.state'>;
/** `look` is the API's dry-run flag. */
type ImportOptions = Omit<Input<'imports.start'>, 'id' | 'fileName' | 'look'>;

const UPLOAD_CHUNK_BYTES = 4 * 1024 * 1024;
const POLL_MS = 500;
const LISTED_REJECTIONS_MAX = 20;
const FOLDER_BYTES_MAX = 256 * 1024 * 1024; // The gateway's limit for the contents of a ZIP file.
/** Entry types that the file name alone does not identify. */
const NAMED_ENTRY_TYPES: readonly string[] = ['authority', 'domain-key', 'pdf-password'];

const CONFIRMATION_PROMPTS = {
  keys: 'External certificates and keys are trusted as soon as they are imported. Import these?',
  'domain-keys': 'Each domain key is used for every address in its domain. Import these?',
  'trusted-cas': 'A trusted CA can issue certificates for any address. Import and trust these?',
  'pdf-passwords': 'The next PDF to each recipient is encrypted with this password. Import these?',
};

const yes = flag('Do not ask for confirmation');
const out = option(outputFile, 'Write the report to this CSV file');

export const bulkImportCommand = command({
  summary: 'Import and trust a ZIP file or folder with thousands of certificates and keys',
  details: 'At a terminal, lists them and asks for confirmation first.',
  args: { file: arg('FILE') },
  options: {
    dryRun,
    yes,
    passwordFile: option(
      passwordFile,
      'File that contains the password of the private keys and the ZIP file',
    ),
    zipPasswordFile: option(passwordFile, 'File that contains the password of the ZIP file, if it differs'),
    passwords: option(base64File, 'Table of file names and their passwords'),
    domainKeys: flag('Assign each certificate and key to the domain that it names'),
    domains: option(base64File, 'Table of file names and their domains; implies --domain-keys'),
    trustCas: flag('Trust the root CAs'),
    out,
    reason: reasonRequired('for domain keys and with --trust-cas'),
  },
  run(
    context,
    { passwordFile, zipPasswordFile, passwords, domainKeys, domains, trustCas, reason, ...input },
  ) {
    const hasDomainKeys = domainKeys || domains !== undefined;
    if (hasDomainKeys && trustCas) throw new UsageError('import domain keys and trusted CAs separately');
    const keyContent = hasDomainKeys ? 'domain-keys' : 'keys';
    return runImport(context, input, {
      content: trustCas ? 'trusted-cas' : keyContent,
      password: passwordFile ?? '',
      zipPassword: zipPasswordFile ?? '',
      passwordsBase64: passwords?.base64 ?? '',
      domainsBase64: domains?.base64 ?? '',
      reason,
    });
  },
});

export const importPdfPasswordsCommand = command({
  summary: "Import recipients' PDF passwords from a CSV file",
  details:
    'The file has the columns recipient and password. Existing passwords are kept, and nobody is notified.',
  args: { file: arg('FILE') },
  options: { dryRun, yes, out, reason: reasonRequired('unless --dry-run is given') },
  run: (context, { reason, ...input }) => runImport(context, input, { content: 'pdf-passwords', reason }),
});

async function runImport(
  { api, print }: CommandContext,
  { file, dryRun, yes, out }: { file: string; dryRun: boolean; yes: boolean; out: string | undefined },
  options: ImportOptions,
): Promise<boolean> {
  const { content = 'keys' } = options;
  if (content !== 'keys' && !dryRun) requireOption(options.reason, 'reason');
  // Read once, so that what is imported is exactly what was shown.
  const bytes = statSync(file).isDirectory() ? await zipFolder(file) : readFileSync(file);
  if (bytes.length === 0) throw new CommandFailed(`${file} is empty.`);
  const request = { ...options, fileName: basename(resolve(file)) };
  if (process.stdin.isTTY && !dryRun && !yes) {
    const { id, job } = await runJob(api, bytes, { ...request, look: true });
    process.stderr.write(`\r${singleLines(formatPreview(await fetchAllEntries(api, id, job))).join('\n')}\n`);
    if (!(await confirm(CONFIRMATION_PROMPTS[content]))) return false;
  }
  const { id, job } = await runJob(api, bytes, { ...request, look: dryRun });
  if (out !== undefined)
    writeFileSync(out, Buffer.from((await api.imports.report.query({ id })).base64, 'base64'));
  if (dryRun) {
    const preview = await fetchAllEntries(api, id, job);
    print(preview, formatPreview(preview), 'Nothing was imported.');
  } else print(job, formatResult(job.counts.refused > 0 ? await fetchAllEntries(api, id, job) : job));
  return job.counts.refused === 0;
}

/** The same files give the same bytes, so that an interrupted import resumes. */
async function zipFolder(folder: string): Promise<Buffer> {
  const { ZipFile } = await import('yazl');
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .sort()
    .map((name) => ({ name, stats: statSync(join(folder, name)) }))
    .filter(({ stats }) => stats.isFile());
  if (files.length === 0) throw new CommandFailed(`${folder} contains no files.`);
  if (files.reduce((sum, { stats }) => sum + stats.size, 0) > FOLDER_BYTES_MAX)
    throw new CommandFailed(`${folder} contains more than 256 MB. Import it in several parts.`);
  const zip = new ZipFile();
  for (const { name, stats } of files)
    zip.addBuffer(readFileSync(join(folder, name)), name, { mtime: stats.mtime });
  zip.end();
  return buffer(zip.outputStream);
}

async function runJob(api: Api, bytes: Buffer, request: Omit<Input<'imports.start'>, 'id'>) {
  const id = randomUUID();
  for (let offset = 0; offset < bytes.length;) {
    const base64 = bytes.subarray(offset, offset + UPLOAD_CHUNK_BYTES).toString('base64');
    offset = (await api.imports.upload.mutate({ id, offset, base64 })).receivedBytes;
  }
  await api.imports.start.mutate({ id, ...request });
  for (; ; await sleep(POLL_MS)) {
    const job = await fetchJob(api, id, 0);
    if (job.state === 'done') return { id, job };
    if (process.stderr.isTTY)
      process.stderr.write(`\r${Object.values(job.counts).reduce((sum, count) => sum + count)} entries`);
  }
}

async function fetchJob(api: Api, id: string, from: number): Promise<Job> {
  const job = await api.imports.state.query({ id, from });
  if (job.state !== 'gone') return job;
  throw new CommandFailed('The gateway was restarted. Repeat the command to resume the import.');
}

async function fetchAllEntries(api: Api, id: string, job: Job): Promise<Job> {
  const entries: Job['entries'][number][] = [];
  for (;;) {
    const page = await fetchJob(api, id, entries.length);
    if (page.entries.length === 0) return { ...job, entries };
    entries.push(...page.entries);
  }
}

const formatPreview = ({ entries, files, counts }: Job): Lines => [
  entries.map(formatEntry),
  `${files} ${files === 1 ? 'file' : 'files'}: ${counts.new} new, ${counts['already-known']} already known, ${counts.refused} refused`,
];

function formatResult({ files, filesBefore, counts, entries }: Job): Lines {
  const rejections = entries.filter(isRejected).slice(0, LISTED_REJECTIONS_MAX);
  const warnings = entries.filter((entry) => entry.isWarning && !isRejected(entry));
  return [
    filesBefore > 0 && `${filesBefore} files were processed earlier`,
    `${files} ${files === 1 ? 'file' : 'files'}: ${counts.imported} imported, ${counts['already-known']} already known, ${counts.refused} refused`,
    rejections.map(
      ({ file, what, name, note }) =>
        `refused  ${file}  ${NAMED_ENTRY_TYPES.includes(what) ? `${name}  ` : ''}${note}`,
    ),
    counts.refused > rejections.length && `${counts.refused - rejections.length} more: use --out FILE`,
    warnings
      .slice(0, LISTED_REJECTIONS_MAX)
      .map(({ file, name, note }) => `warning  ${file}  ${name}  ${note}`),
    warnings.length > LISTED_REJECTIONS_MAX &&
      `${warnings.length - LISTED_REJECTIONS_MAX} more warnings: use --out FILE`,
  ];
}
