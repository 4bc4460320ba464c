/** Imports users, their attributes and groups from files and LDAP servers. */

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
import { ldapOptions, toLdapConnection } from '../core/ldap.ts';
import { formatTime, type Lines, plural, singleLines, table } from '../core/output.ts';
import { createProgressReporter } from '../core/progress.ts';
import { list, oneOf, outputFile, splitList, valueType } from '../core/values.ts';
import { formatCycle, formatImport, formatReferrals, formatSample } from './directory-output.ts';

export const yes = flag('Make the changes instead of previewing them');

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
      const mode = input.yes ? 'apply' : 'preview';
      return printImport(context, await importFile(context, input, options, mode), mode);
    },
  }),

  'users bulk-add': command({
    summary: 'Give a seat to all users in a CSV, xlsx or LDIF file',
    details: 'The same as users import --seats-only --yes.',
    args: { file: arg('FILE') },
    options: { ...fileOptions, dryRun, reason: optionalReason },
    async run(context, input) {
      const options = { seats: true, forRules: false, allRows: true, reason: input.reason };
      const result = await importFile(context, input, options, input.dryRun ? 'preview' : 'apply');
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
    args: { server: arg('SERVER') },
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
      const mode = input.yes ? 'apply' : 'preview';
      const result = await importList(context, { base64, ...toListOptions(input) }, mode);
      return printImport(context, result, mode, formatReferrals(skippedReferrals));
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
};

type ImportMode = 'preview' | 'apply';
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
  mode: ImportMode,
): Promise<ImportResult> {
  const { confirmed: _, reason: __, ...file } = request;
  return mode === 'apply' ? api.directory.import.mutate(request) : api.directory.preview.mutate(file);
}

async function importFile(
  context: CommandContext,
  { file, encoding, sheet, map, keys, report }: Values<typeof fileOptions> & { file: string },
  options: Omit<ImportRequest, 'base64'>,
  mode: ImportMode,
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
  const imported = await importList(context, request, mode);
  const result =
    keys && mode === 'apply'
      ? { ...imported, keyErrors: await createKeys(context, imported, keys, options.reason) }
      : imported;
  if (report) writeFileSync(report, formatCsvReport(result), { mode: 0o600 });
  return result;
}

const USERS_PER_PROGRESS_LINE = 100;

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
    if (index % USERS_PER_PROGRESS_LINE === 0)
      progress(`Generating keys: ${index} of ${plural(users.length, 'user')}`);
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
  mode: ImportMode,
  notes?: Lines,
): boolean {
  const flags = `--yes${result.mustConfirm ? ' --allow-removals' : ''}`;
  print(
    result,
    formatFile(result),
    notes,
    mode === 'apply' ? 'imported' : `Nothing has been changed. To import it, add: ${flags}`,
  );
  return isComplete(result);
}

const NOTES_SHOWN_MAX = 20;

const formatColumn = ({ header, role, attribute }: ImportResult['columns'][number]): string =>
  `${header}=${role}${attribute ? `:${attribute}` : ''}`;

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
    `Columns (change with --map): ${usedColumns.map(formatColumn).join(', ')}`,
    list === '' && sample !== null && formatSample(result),
    rowsWithNotes
      .slice(0, NOTES_SHOWN_MAX)
      .map((row) => `line ${row.line}${row.address && ` (${row.address})`}: ${formatRowNote(result, row)}`),
    rowsWithNotes.length > NOTES_SHOWN_MAX &&
      `and ${plural(rowsWithNotes.length - NOTES_SHOWN_MAX, 'more line')}; --report FILE lists all`,
    warnings.map(({ message }) => `warning: ${message}`),
  );
}
