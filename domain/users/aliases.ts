/**
 * What an entry of a list is called besides (`also`). Each kind of name is written in a way of its own, so that none passes for
 * another kind: people may choose the name that is shown of them. Pure.
 *
 * Lists of earlier versions have all names as they were written, until they are read again.
 */
import { normaliseDn } from './cell-values.ts';
import { entryKey, type ListEntry } from './list-entry.ts';

const SHOWN = 'name:';
const OF_GROUP = 'group:';
const ID = 'id:';

const escaped = (sign: string): string => `\\${sign.charCodeAt(0).toString(16)}`; // RFC 4514 §2.4

/** A distinguished name may have an @, too: `mail=jo@example.org,ou=People,o=Example`. */
export const isAddress = (name: string): boolean => /@[^,]*$/.test(name);

/** It never ends like a mail address. */
export const distinguishedKey = (name: string): string =>
  entryKey(normaliseDn(name)).replace(/@(?=[^,]*$)/g, escaped);

/** Of a `uid`. */
export const accountKey = (uid: string): string => `uid=${entryKey(uid).replace(/[,;|=@]/g, escaped)}`;

/** Of a display name or a common name. */
export const shownKey = (name: string): string => `${SHOWN}${entryKey(name)}`;

export const withoutKind = (name: string): string =>
  name.startsWith(SHOWN) ? name.slice(SHOWN.length) : name;

/** Marks the mail address of a group: it counts as in the group, and is nobody. */
export const groupAddressKey = (group: string): string =>
  `${OF_GROUP}${entryKey(group).replace(/@/g, escaped)}`;

export const isGroupAddress = ({ also }: ListEntry): boolean =>
  also.some((item) => item.startsWith(OF_GROUP));

/** Of an `objectGUID` or `entryUUID`: it stays when all other names change. */
export const idKey = (id: string): string => `${ID}${entryKey(id).replace(/@/g, escaped)}`;

export const idsOf = ({ also }: ListEntry): string[] => also.filter((item) => item.startsWith(ID));
