/** The options of `sealgate directories add` and `update`, and how they change a directory's settings. */
import { type DirectorySettings, directorySchema } from '#domain/users/directories.ts';
import { invalidField } from '#node/admin/server/api/invalid-field.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { flag, need, option, optionalReason, UsageError, type Values } from '../core/command.ts';
import { describeInvalid } from '../core/invalid-input.ts';
import {
  caFile,
  defined,
  digits,
  orNull,
  serverCaFile,
  splitList,
  unchecked,
  valueType,
  yesNo,
} from '../core/values.ts';

/** Group names may contain commas; such lists are separated by semicolons. */
export const splitNames = (text: string): string[] => splitList(text, text.includes(';') ? /;/ : /,/);

export const directoryOptions = {
  user: option('DN|none', 'Bind as this user'),
  passwordFile: option('FILE', "File that contains the user's password"),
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
  publish: option(unchecked(['yes', 'outlook', 'no']), "Write users' certificates to the directory"),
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
  follow: '--follow',
  vanishPercentMax: '--max-removed',
  patienceHours: '--max-outage', // legacy name
};

export function mergeDirectory(current: DirectorySettings, input: SettingsInput): DirectorySettings {
  const result = directorySchema.safeParse({
    ...current,
    ...defined({
      startTls: toggle('start-tls', input.startTls, input.noStartTls),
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
    const setting = String(issue.path[0] ?? '');
    return describeInvalid({ ...invalidField(issue), field: OPTION_BY_SETTING[setting] ?? setting });
  });
  throw new UsageError(problems.join('; '));
}

/** Undefined if neither `--name` nor `--no-name` was given. */
function toggle(name: string, isOn: boolean, isOff: boolean): boolean | undefined {
  if (isOn && isOff) throw new UsageError(`give either --${name} or --no-${name}, not both`);
  return isOn || isOff ? isOn : undefined;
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
  const dn = need(user ?? current?.dn, 'user');
  const password = readPasswordFile(need(file, 'password-file'));
  // The gateway would take an empty password to mean the stored one.
  if (password === '') throw new UsageError(`--password-file: ${file} is empty`);
  return { dn, password };
}

function mergeSeats(
  current: DirectorySettings['seats'],
  { seats, takeOver, noTakeOver }: SettingsInput,
): DirectorySettings['seats'] {
  const takesOver = toggle('take-over', takeOver, noTakeOver) ?? current?.takesOver ?? false;
  if (seats === 'none') return null;
  if (seats === undefined) return current && { ...current, takesOver };
  return { groups: seats === 'everybody' ? [] : splitNames(seats), takesOver };
}
