/** Derives a user's account ID, name and state from a directory entry. Pure. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { idKey } from '#domain/users/aliases.ts';
import { parseCellAddresses, toSingleLine } from '#domain/users/cell-values.ts';
import { entryKey, type ListEntry } from '#domain/users/list-entry.ts';
import { accountKind } from '#node/admin/features/users/directory/account-kind.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';

export interface Account {
  /** Stable across changes of name, address and DN. */
  readonly id: string;
  readonly name: string;
}

/** The attributes that `isDisabled` reads. */
export const STATE_ATTRIBUTES = [
  'userAccountControl',
  'accountExpires',
  'nsAccountLock',
  'pwdAccountLockedTime',
  'shadowExpire',
];

const ACCOUNT_DISABLED = 0x2; // ADS_UF_ACCOUNTDISABLE of userAccountControl, in [MS-ADTS].
const PERMANENT_LOCK = /^000001010000(?:00)?Z$/; // draft-behera-ldap-password-policy; any other time is a password lockout.
const WINDOWS_EPOCH_MS = Date.UTC(1601, 0, 1);
const WINDOWS_TICKS_PER_MS = 10_000;
const NAME_CHARACTERS_MAX = 64; // The limit of domain/users/user.ts, since the name goes into certificates.

const firstValue = ({ attributes }: DirectoryEntry, name: string): Buffer =>
  Buffer.from(attributes[name]?.[0] ?? []);
const firstText = (entry: DirectoryEntry, name: string): string =>
  toSingleLine(firstValue(entry, name).toString('utf8'));

export function toAccount(entry: DirectoryEntry): Account {
  const readText = (name: string): string => firstText(entry, name);
  return {
    id: firstValue(entry, 'objectguid').toString('hex') || readText('entryuuid') || entryKey(entry.dn),
    name: [...(readText('displayname') || readText('cn'))].slice(0, NAME_CHARACTERS_MAX).join(''),
  };
}

/** Whether the account is disabled, locked by an administrator or expired. */
export function isDisabled(entry: DirectoryEntry, atMs: number): boolean {
  if (accountKind(entry) === 'shared') return false;
  const readText = (name: string): string => firstText(entry, name);
  // "Never" is 0 or 2^63-1 for accountExpires ([MS-ADA1] 2.1), and 0 or -1 for shadowExpire (shadow(5)).
  const ticks = Number(readText('accountexpires'));
  const days = Number(readText('shadowexpire'));
  return (
    (Number(readText('useraccountcontrol')) & ACCOUNT_DISABLED) !== 0 ||
    readText('nsaccountlock').toLowerCase() === 'true' || // 389 Directory Server and FreeIPA.
    PERMANENT_LOCK.test(readText('pwdaccountlockedtime')) ||
    (ticks > 0 && WINDOWS_EPOCH_MS + ticks / WINDOWS_TICKS_PER_MS <= atMs) ||
    (days > 0 && days * DAY_MS <= atMs)
  );
}

export type EntriesByName = ReadonlyMap<string, DirectoryEntry>;

/** Indexes entries by the key that lists use for them (a user's `also`). */
export const entriesByName = (entries: readonly DirectoryEntry[]): EntriesByName =>
  new Map(entries.map((entry) => [entryKey(toSingleLine(entry.dn)), entry]));

/** The entries that make up a user. Users can choose their display name, so matching another entry's name is not enough. */
export function findUserEntries({ name, also: aliases }: ListEntry, byName: EntriesByName): DirectoryEntry[] {
  const candidates = aliases.flatMap((alias) => byName.get(alias) ?? []);
  return candidates.length < 2
    ? candidates
    : candidates.filter((entry) => entryAddresses(entry).includes(entryKey(name)));
}

/** Adds the account IDs by which lists recognise a user after an address change. A DN is not used, since it may be reassigned. */
export function withAccountIds(user: ListEntry, byName: EntriesByName): ListEntry {
  const ids = findUserEntries(user, byName).flatMap((entry) => {
    const { id } = toAccount(entry);
    return id === entryKey(entry.dn) ? [] : [idKey(id)];
  });
  return { ...user, also: user.also.concat([...new Set(ids)]) };
}

/** As in lists, the userPrincipalName counts as an address only if there is no other. */
export function entryAddresses({ attributes }: DirectoryEntry): readonly string[] {
  const { mail = [], proxyaddresses = [], userprincipalname = [] } = attributes;
  const parseAddresses = (values: readonly Uint8Array[]): readonly string[] =>
    values.flatMap((value) => parseCellAddresses(Buffer.from(value).toString('utf8')).addresses);
  const mailAddresses = parseAddresses([...mail, ...proxyaddresses]);
  return mailAddresses.length > 0 ? mailAddresses : parseAddresses(userprincipalname);
}
