/**
 * The aliases of a list entry (`also`). Each kind of name has its own key format so that one cannot be mistaken for
 * another, since users may choose their own display names. Pure.
 *
 * Lists imported by earlier versions hold all names verbatim until they are imported again.
 */
import { normaliseDn } from './cell-values.ts';
import { entryKey, type ListEntry } from './list-entry.ts';

const DISPLAY_NAME_PREFIX = 'name:';
const GROUP_PREFIX = 'group:';
const ID_PREFIX = 'id:';

const escapeCharacter = (character: string): string => `\\${character.charCodeAt(0).toString(16)}`; // RFC 4514 §2.4

/** A distinguished name can also contain an @: `mail=jo@example.org,ou=People,o=Example`. */
export const isAddress = (name: string): boolean => /@[^,]*$/.test(name);

/** The key for a distinguished name, escaped so that it never ends like an email address. */
export const distinguishedNameKey = (name: string): string =>
  entryKey(normaliseDn(name)).replace(/@(?=[^,]*$)/g, escapeCharacter);

/** The key for a `uid`. */
export const accountKey = (uid: string): string =>
  `uid=${entryKey(uid).replace(/[,;|=@]/g, escapeCharacter)}`;

/** The key for a display name or common name. */
export const displayNameKey = (name: string): string => `${DISPLAY_NAME_PREFIX}${entryKey(name)}`;

/** Stored as written, so that it can be shown. Its `entryKey` is the `displayNameKey`. */
export const displayNameAlias = (name: string): string => `${DISPLAY_NAME_PREFIX}${name.trim()}`;

/** Prefers a full name to an account name. Earlier versions stored names in lower case, so those are capitalised. */
export function findDisplayName({ also }: ListEntry): string | null {
  const names = also.filter((alias) => alias.startsWith(DISPLAY_NAME_PREFIX)).map(stripNamePrefix);
  const name = names.find((candidate) => candidate.includes(' ')) ?? names[0] ?? null;
  if (name === null || name !== name.toLowerCase()) return name;
  return name.replace(/(?<=^|[\s-])\p{Ll}/gu, (letter) => letter.toUpperCase());
}

export const stripNamePrefix = (name: string): string =>
  name.startsWith(DISPLAY_NAME_PREFIX) ? name.slice(DISPLAY_NAME_PREFIX.length) : name;

/** Marks a group's email address, which counts as a member of the group but is not a user. */
export const groupAddressKey = (group: string): string =>
  `${GROUP_PREFIX}${entryKey(group).replace(/@/g, escapeCharacter)}`;

export const isGroupAddress = ({ also }: ListEntry): boolean =>
  also.some((alias) => alias.startsWith(GROUP_PREFIX));

/** The key for an `objectGUID` or `entryUUID`, which survives any renaming. */
export const idKey = (id: string): string => `${ID_PREFIX}${entryKey(id).replace(/@/g, escapeCharacter)}`;

export const listEntryIds = ({ also }: ListEntry): string[] =>
  also.filter((alias) => alias.startsWith(ID_PREFIX));
