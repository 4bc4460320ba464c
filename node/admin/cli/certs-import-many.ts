/** `sealgate certs import-many`: a ZIP of thousands of files, or one very large file, with progress and a report. */
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import type { ImportJob, JobEntry } from '#node/admin/features/pki/imports/imports-types.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { type AdminClient, CommandFailed } from './admin-client.ts';
import { entryLines } from './certs-import.ts';
import { type Command, type CommandContext, outFile, printable, UsageError } from './command.ts';
import { isConfirmed } from './is-confirmed.ts';

const PART_BYTES = 4 * 1024 * 1024;
const POLL_MS = 500;
const QUESTION = "Partners' certificates and keys are trusted as soon as they are imported. Import these?";

export const certsImportMany: Command = {
  usage:
    'certs import-many FILE [--look] [--yes] [--password-file FILE] [--passwords FILE] [--out FILE] [--reason TEXT]',
  does: 'imports and trusts a ZIP of keys and certificates, thousands at once; at a terminal it shows them and asks first, unless --yes; --look only shows them; --passwords: a table of file names and passwords; --out: the report as CSV',
  options: ['password-file', 'passwords', 'out', 'reason'],
  switches: ['look', 'yes'],
  async run(context) {
    const [file] = context.words;
    if (!file) throw new UsageError('a file is needed');
    const { admin, options, print } = context;
    const out = options.out === undefined ? null : outFile(context);
    const run = jobsOf(context, file);
    if (process.stdin.isTTY && !options.look && !options.yes) {
      const { id, job } = await run(true);
      const lines = foundLines({ ...job, entries: await allEntries(admin, id) });
      process.stderr.write(`\r${lines.map(printable).join('\n')}\n`);
      if (!(await isConfirmed(QUESTION))) return false;
    }
    const { id, job } = await run(options.look === true);
    if (out !== null) {
      const report = await admin.query<{ base64: string }>('imports.report', { id });
      writeFileSync(out, Buffer.from(report.base64, 'base64'));
    }
    if (options.look) {
      const found = { ...job, entries: await allEntries(admin, id) };
      print(found, [...foundLines(found), 'Nothing was imported.']);
    } else print(job, importedLines(job));
    return job.counts.refused === 0;
  },
};

/** The files are read once, so what is imported is what was shown. */
function jobsOf({ admin, options }: CommandContext, file: string) {
  const bytes = readFileSync(file);
  const { 'password-file': password, passwords: table } = options;
  const order = {
    fileName: basename(file),
    password: typeof password === 'string' ? readPasswordFile(password) : '',
    passwordsBase64: typeof table === 'string' ? readFileSync(table).toString('base64') : '',
    reason: String(options.reason ?? ''),
  };
  return async (look: boolean): Promise<{ id: string; job: ImportJob }> => {
    const id = randomUUID();
    for (let offset = 0; offset < bytes.length; ) {
      const base64 = bytes.subarray(offset, offset + PART_BYTES).toString('base64');
      offset = (await admin.change<{ receivedBytes: number }>('imports.upload', { id, offset, base64 }))
        .receivedBytes;
    }
    await admin.change('imports.start', { id, ...order, look });
    for (let told = -1; ; await wait(POLL_MS)) {
      const job = await stateOf(admin, id, 0);
      if (job.state === 'done') return { id, job };
      if (job.files !== told && process.stderr.isTTY) process.stderr.write(`\r${job.files} files`);
      told = job.files;
    }
  };
}

async function stateOf(admin: AdminClient, id: string, from: number): Promise<ImportJob> {
  const job = await admin.query<ImportJob>('imports.state', { id, from });
  if (job.state !== 'gone') return job;
  throw new CommandFailed('The gateway was restarted. Give the command again: it goes on where it was.');
}

async function allEntries(admin: AdminClient, id: string): Promise<JobEntry[]> {
  const all: JobEntry[] = [];
  for (;;) {
    const { entries } = await stateOf(admin, id, all.length);
    if (entries.length === 0) return all;
    all.push(...entries);
  }
}

const foundLines = ({ entries, files, counts }: ImportJob): string[] => [
  ...entries.flatMap(entryLines),
  `${files} files: ${counts.new} new, ${counts['already-known']} known already, ${counts.refused} refused`,
];

function importedLines({ files, filesBefore, counts, entries }: ImportJob): string[] {
  const { imported, refused } = counts;
  const first = entries.filter((entry) => entry.outcome === 'refused').slice(0, 20);
  return [
    ...(filesBefore > 0 ? [`${filesBefore} files were through before`] : []),
    `${files} files: ${imported} imported, ${counts['already-known']} known already, ${refused} refused`,
    ...first.map((entry) => `refused  ${entry.file}  ${entry.note}`),
    ...(refused > first.length ? [`${refused - first.length} more: use --out FILE`] : []),
  ];
}
