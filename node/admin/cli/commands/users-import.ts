/** Imports users, their attributes and groups from files and LDAP servers, and publishes certificates to such a server. */

import { readFileSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { CSV_BOM, csvLine } from '#domain/kernel/text/csv.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Input, Output } from '#node/admin/client/api.ts';
import {
  describeRowProblem,
  hasSeat,
  toEnrolledEntries,
} from '#node/admin/features/users/users/import-rows.ts';
import { FILE_BYTES_MAX, fileTooLargeMessage, LIST_BYTES_MAX } from '#node/admin/server/api/file-input.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  dryRun,
  flag,
  option,
  optionalReason,
  reason,
  UsageError,
  type Values,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { ldapOptions, readLdapCredentials } from '../core/ldap.ts';
import {
  createProgressReporter,
  formatTime,
  indent,
  type Lines,
  plural,
  printable,
  sampleLines,
  singleLines,
  table,
} from '../core/output.ts';
import { list, oneOf, outputFile, splitList, valueType } from '../core/values.ts';

const server = arg('SERVER');
const yes = flag('Make the changes instead of previewing them');

const importOptions = {
  list: option('NAME', 'Name of the list to create or replace', ''),
  columns: option(list('NAME', /,/), 'Columns or attributes to import', ''),
  keepOthers: flag('Keep entries that the source does not contain'),
  yes,
  allowRemovals: flag('Confirm that users lose groups or attributes'),
  reason: optionalReason,
};

/** A header may contain a comma, so only a comma after a complete pair separates. */
const columnMapping = valueType('COLUMN=ROLE,…', (text, label) =>
  Object.fromEntries(
    splitList(text, /(?<==[^,=]*),/).map((pair) => {
      const [, column, role] = /^(.+)=(.+)$/.exec(pair) ?? [];
      if (!column || !role) throw new UsageError(`${label} must look like "Work mail=address,#3=name"`);
      return [column.trim(), role.trim()];
    }),
  ),
);

const fileOptions = {
  encoding: option('NAME', 'Character encoding of a file that is not Unicode'),
  sheet: option('NAME', 'Sheet of a workbook (default: the first)'),
  map: option(columnMapping, 'What to read a column as, by its header or position', ''),
  keys: option(oneOf(['smime', 'openpgp', 'both']), 'Generate keys now instead of on first use'),
  report: option(outputFile, 'Write the result for each row to this CSV file'),
};

const toLdapConnection = (input: Values<typeof ldapOptions> & { server: string }) => ({
  server: input.server,
  startTls: input.startTls,
  authority: input.caFile ?? null,
  user: readLdapCredentials(input),
  base: input.base,
  filter: input.filter,
});

export const importCommands: Commands = {
  'users import': command({
    summary: 'Preview or import users, their attributes and groups from a CSV, xlsx or LDIF file',
    args: { file: arg('FILE') },
    options: {
      seats: flag('Also give each active user in your mail domains a seat'),
      seatsOnly: flag('Give seats, and keep no attributes or groups'),
      ...fileOptions,
      ...importOptions,
    },
    async run(context, input) {
      const seats = input.seats || input.seatsOnly;
      if (input.keys && !seats) throw new UsageError('--keys requires --seats or --seats-only');
      // `forRules` keeps the attributes and groups, so that rules can test them.
      const options = { ...toListOptions(input), seats, forRules: !input.seatsOnly };
      return printImport(context, await importFile(context, input, options, input.yes), input.yes);
    },
  }),

  'users bulk-add': command({
    summary: 'Give a seat to all users in a CSV, xlsx or LDIF file',
    details: 'The same as users import --seats-only --yes.',
    args: { file: arg('FILE') },
    options: { ...fileOptions, dryRun, reason: optionalReason },
    async run(context, input) {
      const options = { seats: true, forRules: false, allRows: true, reason: input.reason };
      const result = await importFile(context, input, options, !input.dryRun);
      context.print(
        toEnrolledEntries(result),
        formatFile(result),
        input.dryRun && 'Nothing has been changed.',
      );
      return isComplete(result) && !result.seats?.external;
    },
  }),

  'users import-ldap': command({
    summary: 'Preview or import user attributes or groups from an LDAP server',
    details: 'SERVER is a URL such as ldaps://dc1.example.org.',
    args: { server },
    options: {
      groups: flag('Import groups instead of users'),
      ...ldapOptions,
      follow: option(list('HOST', /,/), 'Follow referrals to these hosts', ''),
      ...importOptions,
    },
    async run(context, input) {
      const { groups, columns, follow } = input;
      const { base64, notAsked: skippedReferrals } = await context.api.directory.read.mutate({
        ...toLdapConnection(input),
        what: groups ? 'groups' : 'people',
        columns,
        follow,
      });
      const result = await importList(context, { base64, ...toListOptions(input) }, input.yes);
      return printImport(context, result, input.yes, formatReferrals(skippedReferrals));
    },
  }),

  'users lists': command({
    summary: 'List the imported lists of users and groups',
    supportsAt: true,
    async run({ api, print }) {
      const result = await api.directory.lists.query();
      print(
        result,
        table(result.lists, {
          list: (l) => l.name,
          kind: (l) => l.kind,
          entries: (l) => l.size,
          changed: (l) => formatTime(l.atMs),
          by: (l) => l.by,
        }),
        singleLines(result.circles.map(formatCycle)),
      );
    },
  }),

  'users remove-list': command({
    summary: 'Remove an imported list; users and their keys are kept',
    args: { list: arg('NAME') },
    options: { reason },
    run: mutate((api) => api.directory.remove, 'removed'),
  }),

  'users publish-certificates': command({
    summary: "Preview or write users' certificates to an LDAP server",
    args: { server },
    options: {
      ...ldapOptions,
      outlook: flag('Also write userSMIMECertificate, which Outlook prefers'),
      yes,
      reason: importOptions.reason,
    },
    async run({ api, print }, input) {
      const request = { ...toLdapConnection(input), alsoSmime: input.outlook };
      if (!input.yes) {
        const preview = await api.directory.certificates.mutate(request);
        print(preview, formatPublication(preview), 'Nothing has been changed. To write them, add: --yes');
        return true;
      }
      const result = await api.directory.writeCertificates.mutate({
        ...request,
        reason: input.reason,
      });
      print(result, formatPublication(result), 'written');
      return result.refused.count === 0;
    },
  }),
};

type ImportRequest = Input<'directory.import'>;
/** `keyErrors` is keyed by line number. */
type ImportResult = Output<'directory.import'> & { readonly keyErrors?: Readonly<Record<number, string>> };

const toListOptions = ({
  list,
  keepOthers,
  columns,
  allowRemovals,
  reason,
}: Values<typeof importOptions>) => ({
  list,
  columns,
  reason,
  isPartial: keepOthers,
  confirmed: allowRemovals,
});

function importList(
  { api }: CommandContext,
  request: ImportRequest,
  shouldApply: boolean,
): Promise<ImportResult> {
  const { confirmed: _, reason: __, ...file } = request;
  return shouldApply ? api.directory.import.mutate(request) : api.directory.preview.mutate(file);
}

async function importFile(
  context: CommandContext,
  { file, encoding, sheet, map, keys, report }: Values<typeof fileOptions> & { file: string },
  options: Omit<ImportRequest, 'base64'>,
  shouldApply: boolean,
): Promise<ImportResult> {
  const compressed = gzipSync(readFileSync(file));
  if (compressed.length > LIST_BYTES_MAX)
    throw new CommandFailed(`${file}: ${fileTooLargeMessage(FILE_BYTES_MAX)} when compressed`);
  const request = {
    base64: compressed.toString('base64'),
    encoding: (encoding ?? null) as ImportRequest['encoding'],
    sheet: sheet ?? null,
    mapping: map,
    allRows: Boolean(keys || report),
    ...options,
  };
  const imported = await importList(context, request, shouldApply);
  const result =
    keys && shouldApply
      ? { ...imported, keyErrors: await createKeys(context, imported, keys, options.reason) }
      : imported;
  if (report) writeFileSync(report, formatCsvReport(result), { mode: 0o600 });
  return result;
}

/** One call for each key, because generating thousands takes longer than a request may. Valid keys are kept. */
async function createKeys(
  { api }: CommandContext,
  { rows }: ImportResult,
  keys: 'smime' | 'openpgp' | 'both',
  reason = '',
) {
  const users = rows.filter(hasSeat);
  const errors: Record<number, string> = {};
  const progress = createProgressReporter();
  for (const [index, { address, line }] of users.entries()) {
    if (index % 100 === 0) progress(`Generating keys: ${index} of ${plural(users.length, 'user')}`);
    for (const technology of keys === 'both' ? (['smime', 'openpgp'] as const) : [keys])
      await api.certificates.createKeys.mutate({ address, technology, reason }).catch((error: Error) => {
        errors[line] = `Keys were not generated: ${error.message}`;
      });
  }
  return errors;
}

const formatRowNote = ({ keyErrors }: ImportResult, row: ImportResult['rows'][number]): string =>
  `${describeRowProblem(row)} ${keyErrors?.[row.line] ?? ''}`.trim();

const formatCsvReport = (result: ImportResult): string =>
  CSV_BOM +
  [
    ['line', 'address', 'name', 'outcome', 'seat', 'note'],
    ...result.rows.map((row) => [
      String(row.line),
      row.address,
      row.name,
      row.outcome,
      row.seat ?? '',
      formatRowNote(result, row),
    ]),
  ]
    .map(csvLine)
    .join('');

const isComplete = ({ problems, seats, keyErrors = {} }: ImportResult): boolean =>
  problems.count === 0 && !seats?.refused && Object.keys(keyErrors).length === 0;

function printImport(
  { print }: CommandContext,
  result: ImportResult,
  isApplied: boolean,
  notes?: Lines,
): boolean {
  const flags = `--yes${result.mustConfirm ? ' --allow-removals' : ''}`;
  print(
    result,
    formatFile(result),
    notes,
    isApplied ? 'imported' : `Nothing has been changed. To import it, add: ${flags}`,
  );
  return isComplete(result);
}

const NOTES_SHOWN_MAX = 20;

function formatFile(result: ImportResult): Lines {
  const { columns, seats, rows, warnings, sample, list } = result;
  const usedColumns = columns.filter(
    ({ role }) => role !== 'ignore' && (list !== '' || !/^(?:attribute|groups?)$/.test(role)),
  );
  const rowsWithNotes = rows.filter((row) => formatRowNote(result, row) !== '');
  const firstNewUser = rows.find(({ seat }) => seat === 'added');
  const knownCount = seats && seats.renamed + seats.present + seats.repeated;
  const refusedCount = seats && seats.refused + seats.external + seats.disabled + seats['sign-in-name'];
  return singleLines(
    // The problems are listed below, with the other rows.
    list !== '' && formatImport({ ...result, problems: { count: 0, first: [] } }),
    seats &&
      `Seats: ${seats.added + seats.restored} added, ${knownCount} already known, ${refusedCount} refused`,
    seats && seats.restored > 0 && `Restored after removal: ${plural(seats.restored, 'user')}`,
    seats && seats.renamed > 0 && `Corrected: ${plural(seats.renamed, 'name')}`,
    firstNewUser && `First new user: ${firstNewUser.name} <${firstNewUser.address}>`,
    `Columns (change with --map): ${usedColumns.map(({ header, role, attribute }) => `${header}=${role}${attribute ? `:${attribute}` : ''}`).join(', ')}`,
    list === '' && sample !== null && formatSample(result),
    rowsWithNotes
      .slice(0, NOTES_SHOWN_MAX)
      .map((row) => `line ${row.line}${row.address && ` (${row.address})`}: ${formatRowNote(result, row)}`),
    rowsWithNotes.length > NOTES_SHOWN_MAX &&
      `and ${plural(rowsWithNotes.length - NOTES_SHOWN_MAX, 'more line')}; --report FILE lists all`,
    warnings.map(({ message }) => `warning: ${message}`),
  );
}

type ListPreview = Output<'directories.preview'>['people'];

const formatSample = ({ encoding, sample }: ListPreview): string =>
  `Read as ${encoding}: is "${sample}" right? If not, use --encoding`;

/** A directory that spans several servers refers to the others. */
export const formatReferrals = (hosts: readonly string[]): Lines =>
  hosts.length > 0 &&
  printable(`Referrals to other servers were not followed: ${hosts.join(', ')} (use --follow)`);

const formatCycle = (groups: readonly string[]): string =>
  `circular groups: ${[...groups, groups[0]].join(' > ')}`;

export function formatImport(preview: ListPreview): Lines {
  const {
    list,
    kind,
    added,
    changed,
    gone: removed,
    losing,
    problems,
    attributes,
    leftOut: skippedColumns,
    sample,
    withoutAddress,
  } = preview;
  return singleLines(
    `List ${list}: ${plural(preview.size, kind === 'people' ? 'user' : 'member')} (${preview.sizeBefore} before): ${added.count} new, ${changed.count} changed, ${removed.count} removed`,
    attributes.length > 0 && `Attributes: ${attributes.join(', ')}`,
    skippedColumns.length > 0 && `Columns not imported: ${skippedColumns.join(', ')} (use --columns)`,
    sample !== null && formatSample(preview),
    withoutAddress > 0 && `${plural(withoutAddress, 'line')} without an email address`,
    sampleLines(changed, 'changed', ({ name, what }) => `${name}  ${what}`),
    sampleLines(removed, 'removed'),
    losing.count > removed.count &&
      `${losing.count} are removed, or lose a group or an attribute without a replacement`,
    sampleLines(problems, 'skipped', ({ line, message }) => `line ${line}: ${message}`),
    indent('rule  ', preview.idleRules),
    preview.circles.map(formatCycle),
  );
}

export const formatPublication = ({
  added,
  removed,
  absent,
  hidden,
  refused,
}: Output<'directory.certificates'>): Lines =>
  singleLines(
    `${added.count} get a certificate, ${removed.count} lose one that is no longer valid`,
    sampleLines(added, 'new'),
    sampleLines(removed, 'removed'),
    sampleLines(absent, 'not in the directory'),
    sampleLines(hidden, 'Outlook prefers another certificate (userSMIMECertificate)'),
    sampleLines(refused, 'refused'),
  );
