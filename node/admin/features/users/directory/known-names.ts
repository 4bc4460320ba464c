/** Resolves the members of a group list. Each kind of name is matched only against names of the same kind. Pure. */

import { accountKey, displayNameKey, distinguishedNameKey } from '#domain/users/aliases.ts';
import {
  commonName,
  isDirectoryName,
  isDistinguishedName,
  parseCellAddresses,
  parseCellNames,
  toSingleLine,
} from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { parseForeignSid } from '#node/platform/fetch/security-id.ts';

/** The names known from previously imported lists. */
export interface KnownNames {
  /** The primary addresses of all users who have this as an alternative name. */
  findUsersByName(key: string): readonly string[];
  isGroup(name: string): boolean;
}

/** The groups in the list itself. Each key maps to the group's canonical name. */
export interface ListGroups {
  /** By `entryKey` of names and addresses. */
  readonly byName: ReadonlyMap<string, string>;
  /** By `distinguishedNameKey`. */
  readonly byDn: ReadonlyMap<string, string>;
  /** The `entryKey` of each group whose own row has its DN. */
  readonly withDn: ReadonlySet<string>;
}

export interface ResolvedMembers {
  /** Users' addresses and groups' names. */
  readonly members: readonly string[];
  /** A warning for the operator. */
  readonly problem?: string;
  /** The problem is that no user has this name. */
  readonly isUnknown?: true;
}

const unknownMember = (name: string): ResolvedMembers => ({
  members: [],
  problem: `no user is known as ${name}; import the user list first`,
  isUnknown: true,
});

const formatSample = (users: readonly string[]): string =>
  users.slice(0, 3).join(', ') + (users.length > 3 ? ', …' : '');

/** For names that only the directory assigns: as on the server, everyone who has the name is a member. Null if nobody has it. */
function resolveToAll(name: string, users: readonly string[]): ResolvedMembers | null {
  if (users.length < 2) return users.length === 0 ? null : { members: users };
  return {
    members: users,
    problem: `several users match ${name} (${formatSample(users)}); all of them are included`,
  };
}

/** For names that anyone may have: an ambiguous one matches nobody. */
function resolveIfUnique(name: string, users: readonly string[]): ResolvedMembers | null {
  if (users.length < 2) return resolveToAll(name, users);
  return {
    members: [],
    problem: `several users are named ${name} (${formatSample(users)}); none is included: identify the member by email address`,
  };
}

/** `key` is an `accountKey`, which never denotes a group (RFC 2307). Windows accounts are stored by their bare name. */
export function findByAccount(key: string, knownNames: KnownNames): ResolvedMembers | null {
  const accountName = key.slice('uid='.length);
  return (
    resolveToAll(key, knownNames.findUsersByName(key)) ??
    resolveIfUnique(accountName, knownNames.findUsersByName(accountName))
  );
}

/** The group or user with exactly this DN, in any spelling. */
export function findByDn(
  name: string,
  listGroups: ListGroups,
  knownNames: KnownNames,
): ResolvedMembers | null {
  const key = distinguishedNameKey(name);
  const group = listGroups.byDn.get(key);
  if (group !== undefined) return { members: [group] };
  const users = knownNames.findUsersByName(parseForeignSid(name) ?? key);
  return resolveToAll(name, users.length > 0 ? users : knownNames.findUsersByName(name));
}

/**
 * A fallback for an unknown DN. Lists store groups by short name, so the DN may be a group that was not read, or a
 * service account with the same name as one.
 */
export function findGroupByName(
  name: string,
  listGroups: ListGroups,
  knownNames: KnownNames,
): ResolvedMembers | null {
  const shortName = commonName(name);
  if (!isDistinguishedName(name)) return null;
  if (listGroups.withDn.has(entryKey(shortName)))
    return {
      members: [],
      problem: `no user is known as ${name}; the group ${shortName} is a different entry`,
      isUnknown: true,
    };
  if (!listGroups.byName.has(entryKey(shortName)) && !knownNames.isGroup(shortName)) return null;
  const group = listGroups.byName.get(entryKey(shortName)) ?? shortName;
  return { members: [group], problem: `${name} was matched to the group ${group} by name only` };
}

/** Resolves a bare name, preferring a group, then an account, then a display name, which users may have chosen themselves. */
function findByName(name: string, listGroups: ListGroups, knownNames: KnownNames): ResolvedMembers | null {
  const user =
    findByAccount(accountKey(name), knownNames) ??
    resolveIfUnique(name, knownNames.findUsersByName(displayNameKey(name)));
  const group = listGroups.byName.get(entryKey(name)) ?? (knownNames.isGroup(name) ? name : null);
  if (group === null) return user;
  return {
    members: [group],
    ...(user && {
      problem: `${name} is both a group and a user; the group is used: identify a user by email address`,
    }),
  };
}

export const resolveAccounts = (cell: string, knownNames: KnownNames): ResolvedMembers[] =>
  parseCellNames(cell).map((uid) => findByAccount(accountKey(uid), knownNames) ?? unknownMember(uid));

export function resolveMembers(
  cell: string,
  listGroups: ListGroups,
  knownNames: KnownNames,
): ResolvedMembers[] {
  const resolved: ResolvedMembers[] = [];
  // A line that is a known DN is not split, whatever separators it contains.
  const rest = cell.split('\n').map((line) => {
    const exactMatch = line.includes('=') ? findByDn(toSingleLine(line), listGroups, knownNames) : null;
    if (exactMatch) resolved.push(exactMatch);
    return exactMatch ? '' : line;
  });
  return [
    ...resolved,
    ...parseCellNames(rest.join('\n')).flatMap((name) => resolveMember(name, listGroups, knownNames)),
  ];
}

function resolveMember(
  name: string,
  listGroups: ListGroups,
  knownNames: KnownNames,
): ResolvedMembers | ResolvedMembers[] {
  if (/^uid=[^,]*$/i.test(name))
    return findByAccount(accountKey(name.slice('uid='.length)), knownNames) ?? unknownMember(name);
  if (isDirectoryName(name))
    return (
      findByDn(name, listGroups, knownNames) ??
      findGroupByName(name, listGroups, knownNames) ??
      unknownMember(commonName(name))
    );
  if (!name.includes('@')) return findByName(name, listGroups, knownNames) ?? unknownMember(name);
  const group = listGroups.byName.get(entryKey(name));
  if (group !== undefined) return { members: [group] };
  const { addresses, invalid } = parseCellAddresses(name);
  return [{ members: addresses }, ...invalid.map(unknownMember)];
}
