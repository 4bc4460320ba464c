/** `sealgate directories add` and `change`: how a directory of the company is reached, and what is taken from it. */
import { type DirectorySettings, directoryKey, directorySchema } from '#domain/users/directories.ts';
import type { DirectoryRow } from '#node/admin/features/users/directory-sync/directories-types.ts';
import { readAuthorityFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { type Command, type CommandContext, needed, typedNumber, UsageError } from './command.ts';
import { knownSettings, nameOf } from './named-directory.ts';

const SETTINGS_USAGE =
  '[--user DN --password-file FILE|--user none] [--base DN] [--filter FILTER] [--group-filter FILTER] [--authority FILE|none] ' +
  '[--start-tls|--no-start-tls] [--follow HOST,HOST|none] [--columns NAME,NAME] [--list NAME] [--group-list NAME] [--every MINUTES] ' +
  '[--seats GROUP,GROUP|everybody|none] [--take-over|--no-take-over] [--certificates yes|no] [--publish yes|outlook|no] [--vanish PERCENT] [--patience HOURS] --reason TEXT';
const TEXTS = ['user', 'password-file', 'base', 'filter', 'group-filter', 'authority', 'columns', 'list'];
const OPTIONS = [
  ...TEXTS,
  'follow',
  'group-list',
  'every',
  'seats',
  'certificates',
  'publish',
  'vanish',
  'patience',
  'reason',
];
const SWITCHES = ['start-tls', 'no-start-tls', 'take-over', 'no-take-over'];

/** Group names may have a comma in them: then a semicolon separates. */
const partsOf = (text: string): string[] =>
  text
    .split(text.includes(';') ? ';' : ',')
    .map((part) => part.trim())
    .filter((part) => part !== '');

/** Options that are given, over what was set before. */
function settingsOf(context: CommandContext, before: DirectorySettings): DirectorySettings {
  const { options } = context;
  const textOf = (name: string): string | undefined =>
    typeof options[name] === 'string' ? options[name] : undefined;
  const numberOf = (name: string): number | undefined => {
    const text = textOf(name);
    if (text !== undefined && !/^\d+$/.test(text)) throw new UsageError(`--${name}: a number`);
    return text === undefined ? undefined : typedNumber(text);
  };
  const authority = textOf('authority');
  const columns = textOf('columns');
  const follow = textOf('follow');
  const certificates = textOf('certificates');
  if (![undefined, 'yes', 'no'].includes(certificates)) throw new UsageError('--certificates: yes or no');
  const read = directorySchema.safeParse({
    ...before,
    startTls: switchOf(context, 'start-tls') ?? before.startTls,
    authority:
      authority === undefined ? before.authority : authority === 'none' ? null : readAuthorityFile(authority),
    user: userOf(context, before.user),
    follow: follow === undefined ? before.follow : follow === 'none' ? [] : partsOf(follow),
    base: textOf('base') ?? before.base,
    peopleFilter: textOf('filter') ?? before.peopleFilter,
    groupsFilter: textOf('group-filter') ?? before.groupsFilter,
    columns: columns === undefined ? before.columns : partsOf(columns),
    peopleList: textOf('list') ?? before.peopleList,
    groupsList: textOf('group-list') ?? before.groupsList,
    everyMinutes: numberOf('every') ?? before.everyMinutes,
    seats: seatsOf(textOf('seats'), switchOf(context, 'take-over'), before.seats),
    readsCertificates: certificates === undefined ? before.readsCertificates : certificates === 'yes',
    publishes: textOf('publish') ?? before.publishes,
    vanishPercentMax: numberOf('vanish') ?? before.vanishPercentMax,
    patienceHours: numberOf('patience') ?? before.patienceHours,
  });
  if (read.success) return read.data;
  const [issue] = read.error.issues;
  const [setting = ''] = issue?.path ?? [];
  const option = OPTION_OF[String(setting)] ?? String(setting);
  if (issue?.code === 'too_small' && issue.origin === 'number')
    throw new UsageError(`${option}: at least ${issue.minimum}`);
  if (issue?.code === 'too_big' && issue.origin === 'number')
    throw new UsageError(`${option}: at most ${issue.maximum}`);
  throw new UsageError(`${option}: ${issue?.message}`);
}

const OPTION_OF: Readonly<Record<string, string>> = {
  ...{ name: 'NAME', servers: 'SERVER', user: '--user', base: '--base', columns: '--columns' },
  ...{ peopleFilter: '--filter', groupsFilter: '--group-filter', peopleList: '--list' },
  ...{ groupsList: '--group-list', everyMinutes: '--every', seats: '--seats' },
  ...{ publishes: '--publish' },
  ...{ follow: '--follow', vanishPercentMax: '--vanish', patienceHours: '--patience' },
};

/** Undefined: it stays as it was. */
function switchOf({ options }: CommandContext, name: string): boolean | undefined {
  const [isOn, isOff] = [options[name] === true, options[`no-${name}`] === true];
  if (isOn && isOff) throw new UsageError(`--${name} or --no-${name}, not both`);
  return isOn || isOff ? isOn : undefined;
}

function userOf(context: CommandContext, before: DirectorySettings['user']): DirectorySettings['user'] {
  const { user, 'password-file': file } = context.options;
  if (user === undefined && file === undefined) return before;
  if (user === 'none') {
    if (file !== undefined)
      throw new UsageError('--user none reads without a password: leave out --password-file');
    return null;
  }
  const dn = user === undefined && before ? before.dn : needed(context, 'user');
  const path = needed(context, 'password-file');
  const password = readPasswordFile(path);
  // To the gateway, an empty password means the one that it knows.
  if (password === '') throw new UsageError(`--password-file: ${path} is empty`);
  return { dn, password };
}

function seatsOf(
  text: string | undefined,
  given: boolean | undefined,
  before: DirectorySettings['seats'],
): DirectorySettings['seats'] {
  if (text === 'none') return null;
  const takesOver = given ?? before?.takesOver ?? false;
  if (text === undefined) return before && { ...before, takesOver };
  return { groups: text === 'everybody' ? [] : partsOf(text), takesOver };
}

const setting = (
  usage: string,
  does: string,
  settings: (c: CommandContext) => Promise<DirectorySettings>,
): Command => ({
  usage: `${usage} ${SETTINGS_USAGE}`,
  does,
  options: OPTIONS,
  switches: SWITCHES,
  async run(context) {
    const set = settingsOf(context, await settings(context));
    await context.admin.change('directories.set', { settings: set, reason: needed(context, 'reason') });
    const { name } = set;
    const next = `sealgate directories test ${name}, then sealgate directories preview ${name}`;
    const rows = await context.admin.query<DirectoryRow[]>('directories.list');
    const waits = rows.some((row) => row.settings.name === name && !row.isStarted);
    const isOpen = set.user !== null && !set.startTls && set.servers.some((one) => one.startsWith('ldap:'));
    context.print({ name }, [
      `set: ${name}. Next: ${next}`,
      ...(waits
        ? [`it is not read until you confirm: sealgate directories sync ${name} --yes --reason TEXT`]
        : []),
      ...(isOpen ? ['the password crosses the network in clear: use ldaps://, or --start-tls'] : []),
    ]);
    return true;
  },
});

export const directoriesAdd = setting(
  'directories add NAME SERVER,SERVER',
  'connects a directory of the company, as ldaps://dc1.example.org; nobody changes before you have looked (sync)',
  async (context) => {
    const [name, servers] = context.words;
    if (!name || !servers) throw new UsageError('a name and a server are needed, as ldaps://dc1.example.org');
    const rows = await context.admin.query<DirectoryRow[]>('directories.list');
    if (rows.some(({ settings }) => directoryKey(settings.name) === directoryKey(name)))
      throw new UsageError(`there is a directory ${name} already. See: sealgate directories change`);
    const read = directorySchema.safeParse({ name, servers: serversOf(servers) });
    if (!read.success) throw new UsageError('a server is written as ldaps://dc1.example.org');
    return read.data;
  },
);

const serversOf = (text: string): string[] => partsOf(text).map((server) => server.replace(/\/$/, ''));

export const directoriesChange = setting(
  'directories change NAME [SERVER,SERVER]',
  'changes what is given, and leaves the rest',
  async (context) => {
    const before = await knownSettings(context, nameOf(context));
    const [, servers] = context.words;
    return servers === undefined ? before : { ...before, servers: serversOf(servers) };
  },
);
