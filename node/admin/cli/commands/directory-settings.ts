/** The options of `sealgate directories add` and `update`, and how they change a directory's settings. */
import { CLOUD_PROVIDERS } from '#domain/users/cloud-directory.ts';
import { type DirectorySettings, directorySchema, WITHOUT_LDAP } from '#domain/users/directories.ts';
import { toInvalidField } from '#node/admin/server/api/invalid-field.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import {
  flag,
  option,
  optionalReason,
  optionName,
  requireOption,
  UsageError,
  type Values,
} from '../core/command.ts';
import { describeInvalid } from '../core/invalid-input.ts';
import {
  caFile,
  digits,
  omitUndefined,
  orNull,
  serverCaFile,
  serverValidated,
  splitList,
  valueType,
  yesNo,
} from '../core/values.ts';

/** Group names may contain commas; such lists are separated by semicolons. */
export const splitNames = (text: string): string[] => splitList(text, text.includes(';') ? /;/ : /,/);

const emptyIfDefault = (url: string | undefined): string | undefined => (url === 'default' ? '' : url);

export const directoryOptions = {
  user: option('DN|none', 'Bind as this user'),
  passwordFile: option('FILE', "File that contains the user's password"),
  tenant: option('ID', 'Entra ID: the directory (tenant) ID'),
  clientId: option('ID', 'Entra ID: the application (client) ID'),
  sharedMailboxes: option(yesNo, 'Entra ID: recognise shared mailboxes, which keep their seats'),
  admin: option('ADDRESS', 'Google: the administrator on whose behalf the service account reads'),
  secretFile: option(
    'FILE',
    "Entra ID: the client secret, or a certificate and key (PEM). Google: the service account's key",
  ),
  secretExpires: option('DATE|never', 'The day on which that secret expires, such as 2028-03-31'),
  signInUrl: option('URL|default', 'Sign-in endpoint of a national cloud'),
  apiUrl: option('URL|default', 'API endpoint of a national cloud'),
  base: option('DN', 'Search base'),
  filter: option('FILTER', 'Search filter for users'),
  groupFilter: option('FILTER', 'Search filter for groups'),
  caFile: option(orNull(caFile), serverCaFile.description),
  startTls: flag('Use STARTTLS on ldap:// connections'),
  noStartTls: flag('Do not use STARTTLS'),
  follow: option(
    valueType('HOST,…|none', (text) => (text === 'none' ? [] : splitNames(text))),
    'Follow referrals to these hosts',
  ),
  columns: option(valueType('NAME,…', splitNames), 'Attributes to import'),
  list: option('NAME', 'Name of the user list'),
  groupList: option('NAME', 'Name of the group list'),
  every: option(digits, 'Synchronisation interval in minutes'),
  seats: option('GROUP,…|everybody|none', 'Users who get a seat: the gateway signs and decrypts for them'),
  takeOver: flag('Also manage the seats of users who were added in other ways'),
  noTakeOver: flag('Manage only the seats that this directory has given'),
  certificates: option(yesNo, "Import the certificates of users' mail clients"),
  publish: option(serverValidated(['yes', 'outlook', 'no']), "Write users' certificates to the directory"),
  maxRemoved: option(digits, 'Halt if more than this percentage of users would be removed'),
  maxOutage: option(digits, 'Hours that the directory may be unavailable before an alert'),
  reason: optionalReason,
};

type SettingsInput = Values<typeof directoryOptions>;

const OPTION_BY_SETTING: Readonly<Record<string, string>> = {
  name: 'NAME',
  servers: 'SERVER',
  user: '--user',
  base: '--base',
  columns: '--columns',
  peopleFilter: '--filter',
  groupsFilter: '--group-filter',
  peopleList: '--list',
  groupsList: '--group-list',
  everyMinutes: '--every',
  seats: '--seats',
  publishes: '--publish',
  readsCertificates: '--certificates',
  startTls: '--start-tls',
  'cloud.tenant': '--tenant',
  'cloud.clientId': '--client-id',
  'cloud.admin': '--admin',
  'cloud.secret': '--secret-file',
  'cloud.expiresOn': '--secret-expires',
  'cloud.signInUrl': '--sign-in-url',
  'cloud.apiUrl': '--api-url',
  follow: '--follow',
  vanishPercentMax: '--max-removed',
  patienceHours: '--max-outage', // legacy name
};

/** `source` is the SERVER argument: LDAP servers, or the name of a cloud provider. */
export function mergeDirectory(
  before: Partial<DirectorySettings>,
  source: readonly string[] | null | undefined,
  input: SettingsInput,
): DirectorySettings {
  const provider = source ? CLOUD_PROVIDERS.find((name) => name === source.join()) : before.cloud?.provider;
  const { cloud, ...otherSettings } = before;
  // Credentials and filters are of no use with another kind of directory.
  const isSameKind = provider === cloud?.provider;
  const reset = { ...WITHOUT_LDAP, authority: null, peopleFilter: '', groupsFilter: '' };
  const current = { user: null, seats: null, ...otherSettings, ...(!isSameKind && reset) };
  const result = directorySchema.safeParse({
    ...current,
    ...omitUndefined({
      servers: provider ? undefined : (source ?? undefined),
      cloud: mergeCloud(provider, isSameKind ? cloud : undefined, input),
      startTls: parseToggle('start-tls', input.startTls, input.noStartTls),
      authority: input.caFile,
      user: mergeUser(current.user, input),
      follow: input.follow,
      base: input.base,
      peopleFilter: input.filter,
      groupsFilter: input.groupFilter,
      columns: input.columns,
      peopleList: input.list,
      groupsList: input.groupList,
      everyMinutes: input.every,
      seats: mergeSeats(current.seats, input),
      readsCertificates: input.certificates,
      publishes: input.publish,
      vanishPercentMax: input.maxRemoved,
      patienceHours: input.maxOutage, // legacy name
    }),
  });
  if (result.success) return result.data;
  const problems = result.error.issues.map((issue) => {
    const setting = issue.path.slice(0, issue.path[0] === 'cloud' ? 2 : 1).join('.');
    return describeInvalid({ ...toInvalidField(issue), field: OPTION_BY_SETTING[setting] ?? setting });
  });
  throw new UsageError(problems.join('; '));
}

/** Undefined if neither `--name` nor `--no-name` was given. */
function parseToggle(name: string, isOn: boolean, isOff: boolean): boolean | undefined {
  if (isOn && isOff) throw new UsageError(`give either --${name} or --no-${name}, not both`);
  return isOn || isOff ? isOn : undefined;
}

const CLOUD_OPTIONS = ['secretFile', 'secretExpires', 'signInUrl', 'apiUrl'] as const;
const PROVIDER_OPTIONS = { entra: ['tenant', 'clientId', 'sharedMailboxes'], google: ['admin'] } as const;

/** The result has not been validated yet. */
function mergeCloud(
  provider: (typeof CLOUD_PROVIDERS)[number] | undefined,
  current: DirectorySettings['cloud'],
  input: SettingsInput,
): object | undefined {
  const allowed: readonly string[] = provider ? [...CLOUD_OPTIONS, ...PROVIDER_OPTIONS[provider]] : [];
  for (const name of [...CLOUD_OPTIONS, ...Object.values(PROVIDER_OPTIONS).flat()])
    if (input[name] !== undefined && !allowed.includes(name))
      throw new UsageError(`--${optionName(name)} does not apply to this kind of directory`);
  if (provider === undefined) return undefined;
  const { tenant, clientId, admin, secretFile, secretExpires } = input;
  if (current === undefined)
    for (const name of provider === 'entra' ? (['tenant', 'clientId'] as const) : (['admin'] as const))
      requireOption(input[name], optionName(name));
  const secret =
    current && secretFile === undefined ? '' : readPasswordFile(requireOption(secretFile, 'secret-file'));
  if (secretFile !== undefined && secret === '')
    throw new UsageError(`--secret-file: ${secretFile} is empty`);
  return {
    ...current,
    provider,
    secret,
    ...(secret !== '' && { expiresOn: null }), // The stored expiry date belongs to the old secret.
    ...omitUndefined({
      tenant,
      clientId,
      admin,
      readsMailboxes: input.sharedMailboxes,
      expiresOn: secretExpires === 'never' ? null : secretExpires,
      signInUrl: emptyIfDefault(input.signInUrl),
      apiUrl: emptyIfDefault(input.apiUrl),
    }),
  };
}

function mergeUser(
  current: DirectorySettings['user'],
  { user, passwordFile: file }: SettingsInput,
): DirectorySettings['user'] {
  if (user === undefined && file === undefined) return current;
  if (user === 'none') {
    if (file !== undefined) throw new UsageError('--user none binds anonymously: leave out --password-file');
    return null;
  }
  const dn = requireOption(user ?? current?.dn, 'user');
  const password = readPasswordFile(requireOption(file, 'password-file'));
  // The gateway would take an empty password to mean the stored one.
  if (password === '') throw new UsageError(`--password-file: ${file} is empty`);
  return { dn, password };
}

function mergeSeats(
  current: DirectorySettings['seats'],
  { seats, takeOver, noTakeOver }: SettingsInput,
): DirectorySettings['seats'] {
  const takesOver = parseToggle('take-over', takeOver, noTakeOver) ?? current?.takesOver ?? false;
  if (seats === 'none') return null;
  if (seats === undefined) return current && { ...current, takesOver };
  return { groups: seats === 'everybody' ? [] : splitNames(seats), takesOver };
}
