/** `sealgate people import`, `people lists`, `people show`, `people seats`: what rules know of people, and the number of seats. */
import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import type { Seats } from '#domain/users/seats.ts';
import type {
  ImportedListRow,
  ImportPreview,
  Some,
} from '#node/admin/features/users/directory/directory-types.ts';
import { readAuthorityFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import {
  type Command,
  type CommandContext,
  counted,
  needed,
  printable,
  table,
  timeText,
  typedNumber,
  UsageError,
} from './command.ts';

export const peopleImport: Command = {
  usage:
    'people import FILE [--list NAME] [--columns TITLE,TITLE] [--encoding NAME] [--keep-others] [--yes --reason TEXT [--take-away]]',
  does: 'shows what a CSV or LDIF file of people or groups changes for rules; --yes: changes it',
  options: ['list', 'columns', 'encoding', 'reason'],
  switches: ['yes', 'keep-others', 'take-away'],
  async run(context) {
    const [file] = context.words;
    if (!file) throw new UsageError('a file is needed');
    return importList(context, gzipSync(readFileSync(file)).toString('base64'));
  },
};

export const peopleImportFrom: Command = {
  usage:
    'people import-from SERVER [--groups] [--user DN --password-file FILE] [--base DN] [--filter FILTER] [--authority FILE] [--start-tls] [--follow HOST,HOST] [--list NAME] [--columns NAME,NAME] [--keep-others] [--yes --reason TEXT [--take-away]]',
  does: 'the same with the people or groups of a directory server (ldaps://dc1.example.org)',
  options: ['user', 'password-file', 'base', 'filter', 'authority', 'follow', 'list', 'columns', 'reason'],
  switches: ['groups', 'start-tls', 'yes', 'keep-others', 'take-away'],
  async run(context) {
    const { admin, options } = context;
    const { base64, notAsked } = await admin.change<{ base64: string; notAsked: string[] }>(
      'directory.read',
      {
        ...directoryServer(context),
        what: options.groups === true ? 'groups' : 'people',
        columns: columnsOf(context),
        follow: namesOf(context, 'follow'),
      },
    );
    return importList(context, base64, notAskedLines(notAsked));
  },
};

/** Of a directory of several servers, those that may hold more people. */
export const notAskedLines = (hosts: readonly string[]): string[] =>
  hosts.length === 0
    ? []
    : [
        printable(
          `It refers to other servers for more, which are not asked: ${hosts.join(', ')} (--follow asks them)`,
        ),
      ];

/** The server that a command names, and how to get in. */
export function directoryServer(context: CommandContext) {
  const { options } = context;
  const [server] = context.words;
  if (!server) throw new UsageError('a server is needed, as ldaps://dc1.example.org');
  const { authority, user } = options;
  return {
    server,
    startTls: options['start-tls'] === true,
    authority: typeof authority === 'string' ? readAuthorityFile(authority) : null,
    user:
      typeof user === 'string'
        ? { dn: user, password: readPasswordFile(needed(context, 'password-file')) }
        : null,
    base: String(options.base ?? ''),
    filter: String(options.filter ?? ''),
  };
}

const columnsOf = (context: CommandContext): string[] => namesOf(context, 'columns');

const namesOf = ({ options }: CommandContext, option: string): string[] =>
  String(options[option] ?? '')
    .split(',')
    .map((title) => title.trim())
    .filter((title) => title !== '');

/** `base64`: packed by gzip. */
async function importList(
  context: CommandContext,
  base64: string,
  notes: readonly string[] = [],
): Promise<boolean> {
  const { admin, options, print } = context;
  const request = {
    base64,
    list: String(options.list ?? ''),
    isPartial: options['keep-others'] === true,
    encoding: options.encoding ?? null,
    columns: columnsOf(context),
  };
  if (!options.yes) {
    const preview = await admin.change<ImportPreview>('directory.preview', request);
    const next = preview.mustConfirm ? '--yes --take-away --reason TEXT' : '--yes --reason TEXT';
    print(preview, [...previewLines(preview), ...notes, `Nothing is changed yet. To import it: ${next}`]);
    return preview.problems.count === 0;
  }
  const done = await admin.change<ImportPreview>('directory.import', {
    ...request,
    confirmed: options['take-away'] === true,
    reason: needed(context, 'reason'),
  });
  print(done, [...previewLines(done), ...notes, 'imported']);
  return done.problems.count === 0;
}

export const someLines = <T>({ count, first }: Some<T>, word: string, text: (one: T) => string): string[] => [
  ...first.map((one) => `${word}  ${text(one)}`),
  ...(count > first.length ? [`${word}  and ${count - first.length} more`] : []),
];

export function previewLines(preview: ImportPreview): string[] {
  const { list, kind, added, changed, gone, losing, problems, attributes, leftOut, sample } = preview;
  const entries = kind === 'people' ? ['person', 'people'] : ['member', 'members'];
  return [
    `List ${list}: ${counted(preview.size, entries[0]!, entries[1]!)} (${preview.sizeBefore} before): ` +
      `${added.count} new, ${changed.count} changed, ${gone.count} gone`,
    ...(attributes.length > 0 ? [`Attributes: ${attributes.join(', ')}`] : []),
    ...(leftOut.length > 0
      ? [`Columns that are not taken: ${leftOut.join(', ')} (--columns takes them)`]
      : []),
    ...(sample === null ? [] : [`Read as ${preview.encoding}: is "${sample}" right? (else --encoding)`]),
    ...(preview.withoutAddress > 0
      ? [`${counted(preview.withoutAddress, 'line', 'lines')} without a mail address`]
      : []),
    ...someLines(changed, 'changed', ({ name, what }) => `${name}  ${what}`),
    ...someLines(gone, 'gone', (name) => name),
    ...(losing.count > gone.count
      ? [
          `${losing.count} lose something: they are gone, or lose a group or an attribute and get none instead`,
        ]
      : []),
    ...someLines(problems, 'not read', ({ line, message }) => `line ${line}: ${message}`),
    ...preview.idleRules.map((rule) => `rule  ${rule}`),
    ...preview.circles.map((circle) => `groups in a circle  ${[...circle, circle[0]].join(' > ')}`),
  ].map(printable);
}

export const peopleLists: Command = {
  usage: 'people lists',
  does: 'imported lists of people and groups',
  async run({ admin, print }) {
    const found = await admin.query<{ lists: ImportedListRow[]; circles: string[][] }>('directory.lists');
    const cells = found.lists.map((one) => [
      one.name,
      one.kind,
      String(one.size),
      timeText(one.atMs),
      one.by,
    ]);
    print(found, [
      ...table(['list', 'kind', 'entries', 'changed', 'by'], cells),
      ...found.circles.map((circle) =>
        printable(`groups in a circle: ${[...circle, circle[0]].join(' > ')}`),
      ),
    ]);
    return true;
  },
};

export const peopleRemoveList: Command = {
  usage: 'people remove-list NAME --reason TEXT',
  does: 'removes an imported list; people and their keys stay',
  options: ['reason'],
  async run(context) {
    const [list] = context.words;
    if (!list) throw new UsageError('the name of a list is needed');
    await context.admin.change('directory.remove', { list, reason: needed(context, 'reason') });
    context.print({ list }, ['removed']);
    return true;
  },
};

export const peopleSeats: Command = {
  usage: 'people seats [--limit NUMBER|none --reason TEXT]',
  does: 'how many people have a seat; --limit: warn when there are more',
  options: ['limit', 'reason'],
  async run(context) {
    const { admin, options, print } = context;
    const { limit } = options;
    if (limit !== undefined) {
      const number = limit === 'none' ? null : typedNumber(limit);
      if (number !== null && !(Number.isInteger(number) && number > 0))
        throw new UsageError('--limit: a number or none');
      await admin.change('directory.limitSeats', { limit: number, reason: needed(context, 'reason') });
    }
    const seats = await admin.query<Seats>('directory.seats');
    print(seats, [`${seats.taken} of ${seats.limit ?? 'any number'}`]);
    return seats.limit === null || seats.taken <= seats.limit;
  },
};
