/** Presents a cloud directory's users and groups as Active Directory would, so that one sync serves both. Pure. */
import { toSingleLine } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';

export interface CloudQuery {
  /** In the provider's own syntax. */
  readonly peopleFilter: string;
  readonly groupsFilter: string;
  readonly columns: readonly string[];
  /** For a connection test: read only this many users and groups. */
  readonly sampleSize?: number;
}

export interface CloudUser {
  readonly id: string;
  readonly name: string;
  /** The primary address first. */
  readonly addresses: readonly string[];
  /** `external`: a guest or contact, who counts for rules as a member of groups, but never gets a seat. */
  readonly state: 'active' | 'disabled' | 'external';
  /** By their names in Active Directory, or as `columns` names them. Values other than text and numbers are ignored. */
  readonly attributes: Readonly<Record<string, unknown>>;
}

export interface CloudGroup {
  readonly id: string;
  /** Null for a group outside the filter, which was read because it is a member of another. */
  readonly name: string | null;
  readonly addresses: readonly string[];
  /** The IDs of its direct members. */
  readonly members: readonly string[];
}

export interface CloudContents {
  readonly users: readonly CloudUser[];
  readonly groups: readonly CloudGroup[];
  /** The names of groups whose members the provider does not reveal. */
  readonly hiddenGroups: readonly string[];
  /** Disabled accounts that may or may not be shared mailboxes. */
  readonly unknownMailboxes: readonly CloudUser[];
}

const ACCOUNT_DISABLED = 514; // userAccountControl: NORMAL_ACCOUNT | ACCOUNTDISABLE

/** RFC 4514 §2.4, and the characters that lists treat as separators. */
const escapeDnValue = (value: string): string =>
  toSingleLine(value).replace(/[,+"\\<>;=#|@]/g, (character) => `\\${character.charCodeAt(0).toString(16)}`);

const userDn = ({ id }: CloudUser): string => `CN=${escapeDnValue(id)},OU=Users,DC=cloud`;
const groupDn = ({ id, name }: CloudGroup): string =>
  `CN=${escapeDnValue(name ?? '')},OU=${escapeDnValue(id)},DC=cloud`;

function toEntry(dn: string, addresses: readonly string[], values: Record<string, unknown>): DirectoryEntry {
  const proxyAddresses = addresses.map((address, index) => `${index === 0 ? 'SMTP' : 'smtp'}:${address}`);
  const attributes = Object.entries({ ...values, proxyAddresses }).flatMap(([name, value]) => {
    const texts = [value]
      .flat()
      .filter((item) => typeof item === 'number' || (typeof item === 'string' && item));
    return texts.length === 0 ? [] : [[name.toLowerCase(), texts.map((text) => Buffer.from(String(text)))]];
  });
  return { dn, attributes: Object.fromEntries(attributes) };
}

/** Lists keep users and groups under one kind of key, so a group named like a user's address must be renamed. */
function withDistinctName(group: CloudGroup): CloudGroup {
  const key = entryKey(toSingleLine(group.name ?? ''));
  const isForeignAddress = /@\S+\.\S+$/.test(key) && !group.addresses.map(entryKey).includes(key);
  return isForeignAddress ? { ...group, name: `${group.name} (group)` } : group;
}

/** `duplicateNames` lists the names that several groups have. Rules cannot tell such groups apart. */
export function toDirectoryEntries({ users, groups }: CloudContents) {
  const usersById = new Map(users.map((user) => [user.id, user]));
  const groupsById = new Map(groups.map((group) => [group.id, withDistinctName(group)]));
  const nameKey = ({ name }: CloudGroup): string => entryKey(toSingleLine(name ?? ''));
  const namedGroups = [...groupsById.values()].filter((group) => nameKey(group) !== '');
  const byName = Map.groupBy(namedGroups, nameKey);
  // Lists refer to a nested group by name. If that could mean another group or a user, its members take its place.
  const isReferable = (group: CloudGroup): boolean =>
    byName.get(nameKey(group))?.length === 1 && !nameKey(group).includes('@');
  const groupedUsers = new Set<CloudUser>();
  const groupEntries = namedGroups.map((group) => {
    const ids = new Set(group.members);
    const addresses = [...group.addresses];
    const dns: string[] = [];
    for (const id of ids) {
      const user = usersById.get(id);
      const nested = groupsById.get(id);
      if (user) {
        groupedUsers.add(user);
        dns.push(userDn(user));
      } else if (nested && isReferable(nested)) dns.push(groupDn(nested));
      else if (nested) {
        for (const member of nested.members) ids.add(member);
        addresses.push(...nested.addresses);
      }
    }
    return toEntry(groupDn(group), addresses, { member: dns });
  });
  const userEntries = [...usersById.values()]
    .filter((user) => user.state !== 'external' || groupedUsers.has(user))
    .map((user) =>
      toEntry(userDn(user), user.addresses, {
        ...user.attributes,
        entryUUID: user.id,
        displayName: user.name,
        userAccountControl: user.state === 'active' ? null : ACCOUNT_DISABLED,
      }),
    );
  const duplicateNames = [...byName.values()].flatMap(([first, second]) => (second ? [first!.name!] : []));
  return { users: userEntries, groups: groupEntries, duplicateNames };
}
