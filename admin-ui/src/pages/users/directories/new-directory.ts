/** The defaults of a directory's settings, and the normalisation and checks of their input. */
import type { DirectorySettings } from '#ui/api/types.ts';

export type CloudDirectory = NonNullable<DirectorySettings['cloud']>;
export type DirectoryKind = 'ldap' | CloudDirectory['provider'];

const NEW_DIRECTORY: DirectorySettings = {
  name: '',
  servers: [],
  follow: [],
  startTls: false,
  authority: null,
  user: null,
  base: '',
  peopleFilter: '',
  groupsFilter: '',
  columns: [],
  peopleList: 'people',
  groupsList: 'groups',
  everyMinutes: 60,
  seats: null,
  readsCertificates: false,
  publishes: 'no',
  lookup: null,
  vanishPercentMax: 10,
  patienceHours: 72, // How long the directory may be unreachable before an alert is raised (legacy name).
};

/** Defaults a bare host name to `ldaps://`, so that the password is not sent unencrypted. */
export const normaliseServerUrl = (input: string): string => {
  const text = input.trim().replace(/\/+$/, '');
  return text === '' || /^\w+:\/\//.test(text) ? text : `ldaps://${text}`;
};

/** Referral hosts are stored without a scheme, since they are contacted in the same way as the directory. */
export const normaliseReferralHost = (input: string): string =>
  input
    .trim()
    .replace(/^ldaps?:\/\//i, '')
    .replace(/\/+$/, '');

export const isLdapUrl = (text: string): boolean => /^ldaps?:\/\/[^\s/?#@]+$/.test(text);

const CLOUD_DEFAULTS = { secret: '', expiresOn: null, signInUrl: '', apiUrl: '' };
const CLOUD_DEFAULTS_BY_KIND: Readonly<Record<DirectoryKind, CloudDirectory | undefined>> = {
  ldap: undefined,
  entra: { provider: 'entra', tenant: '', clientId: '', readsMailboxes: true, ...CLOUD_DEFAULTS },
  google: { provider: 'google', admin: '', ...CLOUD_DEFAULTS },
};

/** Keeps only the settings that mean the same for every kind. */
export function withKind(settings: DirectorySettings, kind: DirectoryKind): DirectorySettings {
  const { name, peopleList, groupsList, seats, everyMinutes, vanishPercentMax, patienceHours } = settings; // legacy name
  const shared = { name, peopleList, groupsList, seats, everyMinutes, vanishPercentMax, patienceHours }; // legacy name
  return { ...NEW_DIRECTORY, ...shared, cloud: CLOUD_DEFAULTS_BY_KIND[kind] };
}

/** Whether the connection can be tested and saved. */
export function isComplete({ name, servers, cloud }: DirectorySettings, isNew: boolean): boolean {
  if (name.trim() === '') return false;
  if (!cloud) return servers.length > 0 && servers.every(isLdapUrl);
  const required = cloud.provider === 'entra' ? [cloud.tenant, cloud.clientId] : [cloud.admin];
  return [...required, ...(isNew ? [cloud.secret] : [])].every((text) => text.trim() !== '');
}

/** A second directory must not replace the lists of the first one. */
export function createDirectorySettings(others: readonly DirectorySettings[]): DirectorySettings {
  const usedNames = new Set(
    others
      .flatMap(({ peopleList, groupsList }) => [peopleList, groupsList])
      .map((list) => list.toLowerCase()),
  );
  const unusedName = (name: string): string => {
    let candidate = name;
    for (let number = 2; usedNames.has(candidate); number += 1) candidate = `${name} ${number}`;
    return candidate;
  };
  return { ...NEW_DIRECTORY, peopleList: unusedName('people'), groupsList: unusedName('groups') };
}
