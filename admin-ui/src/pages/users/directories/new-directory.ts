/** Defaults and input helpers for a directory's settings. */
import type { DirectorySettings } from '../../../api/types.ts';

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
  patienceHours: 72, // legacy name
};

/** Defaults a bare host name to `ldaps://`, so that the password is not sent unencrypted. */
export const serverOf = (written: string): string => {
  const text = written.trim().replace(/\/+$/, '');
  return text === '' || /^\w+:\/\//.test(text) ? text : `ldaps://${text}`;
};

/** Referral hosts are stored without a scheme, since they are contacted in the same way as the directory. */
export const hostOf = (written: string): string =>
  written
    .trim()
    .replace(/^ldaps?:\/\//i, '')
    .replace(/\/+$/, '');

export const isServer = (text: string): boolean => /^ldaps?:\/\/[^\s/?#@]+$/.test(text);

/** A second directory must not replace the lists of the first one. */
export function newDirectory(others: readonly DirectorySettings[]): DirectorySettings {
  const taken = new Set(
    others.flatMap(({ peopleList, groupsList }) => [peopleList, groupsList]).map((one) => one.toLowerCase()),
  );
  const free = (name: string): string => {
    let found = name;
    for (let number = 2; taken.has(found); number += 1) found = `${name} ${number}`;
    return found;
  };
  return { ...NEW_DIRECTORY, peopleList: free('people'), groupsList: free('groups') };
}
