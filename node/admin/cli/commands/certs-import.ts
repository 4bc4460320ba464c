/** `sealgate certs import` and `lookup`: certificates and keys from files and key servers. */

import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import { readPasswordFile, TextFileError } from '#node/platform/config/read-text-file.ts';
import {
  arg,
  type CommandContext,
  command,
  dryRun,
  option,
  optionalReason,
  reasonRequired,
  requireOption,
  variadicArg,
} from '../core/command.ts';
import { failureMessage } from '../core/errors.ts';
import { align, formatDate, indent, type Lines } from '../core/output.ts';
import { readBase64, valueType } from '../core/values.ts';

type Report = Output<'certificates.import'>;
type Entry = Report['entries'][number];
type JobEntry = Output<'imports.state'>['entries'][number];

export const isRejected = ({ outcome }: JobEntry | Entry): boolean => outcome === 'refused';

export function formatEntry({ outcome, what, name, note, about: details }: JobEntry | Entry): Lines {
  const expiry = details?.notAfterMs ? `until ${formatDate(details.notAfterMs)}` : 'no expiry';
  return [
    `${outcome.replace('-', ' ')}  ${what.replace('-', ' ')}  ${name}  ${note}`.trimEnd(),
    details && `    ${details.fingerprint}, from ${formatDate(details.notBeforeMs)}, ${expiry}`,
  ];
}

export const importCommand = command({
  summary: 'Import PEM, DER, P7B, PKCS#12 or OpenPGP files',
  details: 'A file that cannot be read does not stop the others.',
  args: { files: variadicArg('FILE') },
  options: {
    dryRun,
    passwordFile: option(
      valueType('FILE', readPasswordCandidates),
      'File that contains the password of the private keys',
    ),
    reason: optionalReason,
  },
  async run({ api, print }, { files, dryRun, passwordFile: passwords = [''], reason }) {
    // `certificates.look` is the dry run of `certificates.import`.
    const importFile = (file: string): Promise<Report> => {
      const content = { fileName: basename(file), base64: readBase64(file) };
      return tryPasswords(passwords, (password) =>
        dryRun
          ? api.certificates.look.mutate({ ...content, password })
          : api.certificates.import.mutate({ ...content, password, reason }),
      );
    };
    if (files.length === 1) {
      const report = await importFile(files[0]!);
      print(report, report.entries.map(formatEntry));
      return !report.entries.some(isRejected);
    }
    const results: { file: string; entries: readonly Entry[]; problem: string }[] = [];
    for (const file of files) {
      try {
        results.push({ file, ...(await importFile(file)), problem: '' });
      } catch (error) {
        const problem = failureMessage(error);
        if (problem === null) throw error;
        results.push({ file, entries: [], problem });
      }
    }
    print(
      results,
      results.map(({ file, entries, problem }) => [
        `${file}: ${problem}`.trimEnd(),
        indent('  ', entries.map(formatEntry)),
      ]),
    );
    return results.every(({ problem, entries }) => problem === '' && !entries.some(isRejected));
  },
});

async function tryPasswords(
  [password = '', ...remainingPasswords]: readonly string[],
  attempt: (password: string) => Promise<Report>,
): Promise<Report> {
  try {
    return await attempt(password);
  } catch (error) {
    const isWrongPassword = error instanceof CommandFailed && error.refusal === 'wrong-password';
    if (!isWrongPassword || remainingPasswords.length === 0) throw error;
    return tryPasswords(remainingPasswords, attempt);
  }
}

/** The European Windows code pages. Only the right one yields a password that opens the file, so nothing is guessed. */
const CODE_PAGES = [1252, 1250, 1251, 1253, 1254, 1257];

function readPasswordCandidates(file: string): string[] {
  try {
    return [readPasswordFile(file)];
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    const bytes = readFileSync(file);
    const candidates = CODE_PAGES.map((page) =>
      new TextDecoder(`windows-${page}`).decode(bytes).replace(/(?:\r\n|[\r\n])$/, ''),
    );
    return [...new Set(candidates)];
  }
}

export const lookupCommand = command({
  summary: 'Search the key servers for an address',
  args: { address: arg('ADDRESS') },
  options: {
    import: option('ID', 'Import this one of the keys found', ''),
    reason: reasonRequired('with --import'),
  },
  async run(context, { address, import: id, reason }) {
    if (id) requireOption(reason, 'reason');
    const results = await context.api.keySearch.find.mutate({ address });
    if (id) return importSearchResult(context, results, id, reason);
    const rows = results.flatMap(({ source, problem, keys }) => [
      ...keys.map(({ entry }) => [source, entry.id ?? '-', entry.name, describeValidity(entry), entry.note]),
      ...(problem !== '' || keys.length === 0
        ? [[source, problem ? `no result: ${problem}` : 'none found']]
        : []),
    ]);
    context.print(
      results,
      rows.length > 0
        ? align([['source', 'id', 'for', '', ''], ...rows])
        : 'No key server is configured for this address.',
    );
    const entries = results.flatMap(({ keys }) => keys.map(({ entry }) => entry));
    // One server may still have a copy of the key from before its revocation.
    const revoked = new Set(entries.filter((entry) => entry.revoked).map((entry) => entry.id));
    return entries.some((entry) => !isRejected(entry) && !revoked.has(entry.id) && !isExpired(entry));
  },
});

const isExpired = ({ about: details }: Entry): boolean => (details?.notAfterMs ?? Infinity) <= Date.now();

function describeValidity(entry: Entry): string {
  if (entry.revoked) return 'revoked';
  if (!entry.about) return '';
  if (entry.about.notAfterMs === null) return 'does not expire';
  return `${isExpired(entry) ? 'expired' : 'until'} ${formatDate(entry.about.notAfterMs)}`;
}

async function importSearchResult(
  { api, print }: CommandContext,
  results: Output<'keySearch.find'>,
  prefix: string,
  reason: string,
): Promise<boolean> {
  const matches = results
    .flatMap(({ source, keys }) => keys.map((key) => ({ source, ...key })))
    .filter(({ entry }) => entry.id?.startsWith(prefix.toLowerCase()));
  const [match] = matches;
  if (!match || matches.some(({ entry }) => entry.id !== match.entry.id))
    throw new CommandFailed(
      `${match ? 'More than one' : 'No'} key was found whose ID begins with ${prefix}.`,
    );
  const { source, base64 } = match;
  const report = await api.certificates.import.mutate({
    fileName: source,
    base64,
    reason: `found at ${source}: ${reason}`,
  });
  print(
    report,
    report.entries.map(({ name, outcome, note }) => `${outcome}: ${name}${note && ` (${note})`}`),
  );
  return !report.entries.some(isRejected);
}
