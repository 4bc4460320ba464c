/** Imports user attributes and groups from files and LDAP servers, and publishes certificates to such a server. */

import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import type { Input, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  flag,
  option,
  optionalReason,
  reason,
  type Values,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { ldapOptions, ldapUser } from '../core/ldap.ts';
import {
  formatTime,
  indent,
  type Lines,
  plural,
  printable,
  sampleLines,
  singleLines,
  table,
} from '../core/output.ts';
import { list } from '../core/values.ts';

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

const connection = (input: Values<typeof ldapOptions> & { server: string }) => ({
  server: input.server,
  startTls: input.startTls,
  authority: input.caFile ?? null,
  user: ldapUser(input),
  base: input.base,
  filter: input.filter,
});

export const importCommands: Commands = {
  'users import': command({
    summary: 'Preview or import user attributes and groups from a CSV or LDIF file',
    args: { file: arg('FILE') },
    options: { encoding: option('NAME', 'Character encoding of the file'), ...importOptions },
    run: (context, input) =>
      importList(context, gzipSync(readFileSync(input.file)).toString('base64'), input),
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
        ...connection(input),
        what: groups ? 'groups' : 'people',
        columns,
        follow,
      });
      return importList(context, base64, input, formatReferrals(skippedReferrals));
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
      const request = { ...connection(input), alsoSmime: input.outlook };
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

/** `base64` is the gzipped file. */
async function importList(
  { api, print }: CommandContext,
  base64: string,
  input: Values<typeof importOptions> & { encoding?: string },
  notes?: Lines,
): Promise<boolean> {
  const request = {
    base64,
    list: input.list,
    isPartial: input.keepOthers,
    encoding: (input.encoding ?? null) as Input<'directory.preview'>['encoding'],
    columns: input.columns,
  };
  const result = await (input.yes
    ? api.directory.import.mutate({
        ...request,
        confirmed: input.allowRemovals,
        reason: input.reason,
      })
    : api.directory.preview.mutate(request));
  print(
    result,
    formatImport(result),
    notes,
    input.yes
      ? 'imported'
      : `Nothing has been changed. To import it, add: --yes${result.mustConfirm ? ' --allow-removals' : ''}`,
  );
  return result.problems.count === 0;
}

/** A directory that spans several servers refers to the others. */
export const formatReferrals = (hosts: readonly string[]): Lines =>
  hosts.length > 0 &&
  printable(`Referrals to other servers were not followed: ${hosts.join(', ')} (use --follow)`);

const formatCycle = (groups: readonly string[]): string =>
  `circular groups: ${[...groups, groups[0]].join(' > ')}`;

export function formatImport(preview: Output<'directory.preview'>): Lines {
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
    sample !== null && `Read as ${preview.encoding}: is "${sample}" right? If not, use --encoding`,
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
