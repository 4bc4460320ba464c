/** Whom a list of groups means by a member. Each kind of name is looked for among its own kind alone. Pure. */

import { accountKey, displayNameKey, distinguishedKey } from '#domain/users/aliases.ts';
import { commonName, isDistinguishedName } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { foreignId } from '#node/platform/fetch/security-id.ts';

/** What lists that were imported before know of names in this one. */
export interface KnownNames {
  /** Main addresses of all who have this among their other names. */
  peopleNamed(key: string): readonly string[];
  isGroup(name: string): boolean;
}

/** The groups that the list itself has; each key leads to the name that counts. */
export interface OwnGroups {
  /** By `entryKey` of names and addresses. */
  readonly byName: ReadonlyMap<string, string>;
  /** By `distinguishedKey`. */
  readonly byPlace: ReadonlyMap<string, string>;
  /** `entryKey` of those whose own line has their distinguished name. */
  readonly placed: ReadonlySet<string>;
}

export interface Resolved {
  /** Addresses of people, names of groups. */
  readonly members: readonly string[];
  /** What an operator has to know of it. */
  readonly problem?: string;
}

export const UNKNOWN_MEMBER = 'no user is known as';

export const unknownMember = (name: string): Resolved => ({
  members: [],
  problem: `${UNKNOWN_MEMBER} ${name}; import the user list first`,
});

const some = (people: readonly string[]): string =>
  people.slice(0, 3).join(', ') + (people.length > 3 ? ', …' : '');

/** Of names that only the directory gives: to the server, whoever has one is a member. Null: nobody has it. */
function allOf(name: string, people: readonly string[]): Resolved | null {
  if (people.length < 2) return people.length === 0 ? null : { members: people };
  return {
    members: people,
    problem: `several users match ${name} (${some(people)}); all of them are included`,
  };
}

/** Of names that anybody may have. */
function oneOf(name: string, people: readonly string[]): Resolved | null {
  if (people.length < 2) return allOf(name, people);
  return {
    members: [],
    problem: `several users are named ${name} (${some(people)}); none is included: identify the member by email address`,
  };
}

/** `key`: an `accountKey`. It never is a group (RFC 2307). Accounts of Windows are kept by their bare name. */
export function findByAccount(key: string, known: KnownNames): Resolved | null {
  const bare = key.slice('uid='.length);
  return allOf(key, known.peopleNamed(key)) ?? oneOf(bare, known.peopleNamed(bare));
}

/** The group or person with this very name, in whatever spelling. */
export function findByAddress(name: string, own: OwnGroups, known: KnownNames): Resolved | null {
  const key = distinguishedKey(name);
  const group = own.byPlace.get(key);
  if (group !== undefined) return { members: [group] };
  const people = known.peopleNamed(foreignId(name) ?? key);
  return allOf(name, people.length > 0 ? people : known.peopleNamed(name));
}

/**
 * For a distinguished name that nobody has. Lists keep groups by their short names: it may be a group that is not read here, or the
 * account of a program that is called like one.
 */
export function findGroupByName(name: string, own: OwnGroups, known: KnownNames): Resolved | null {
  const common = commonName(name);
  if (!isDistinguishedName(name)) return null;
  if (own.placed.has(entryKey(common)))
    return { members: [], problem: `${UNKNOWN_MEMBER} ${name}; the group ${common} is a different entry` };
  if (!own.byName.has(entryKey(common)) && !known.isGroup(common)) return null;
  const group = own.byName.get(entryKey(common)) ?? common;
  return { members: [group], problem: `${name} was matched to the group ${group} by name only` };
}

/** A bare name: a group goes before an account, and that before a name that somebody may have chosen. */
export function findByName(name: string, own: OwnGroups, known: KnownNames): Resolved | null {
  const person =
    findByAccount(accountKey(name), known) ?? oneOf(name, known.peopleNamed(displayNameKey(name)));
  const group = own.byName.get(entryKey(name)) ?? (known.isGroup(name) ? name : null);
  if (group === null) return person;
  return {
    members: [group],
    ...(person && {
      problem: `${name} is both a group and a user; the group is used: identify a user by email address`,
    }),
  };
}
