/**
 * Resolves each account's primary group, which appears neither in `memberOf` nor in the group's member list. Active
 * Directory has its number in `primaryGroupID`, and Unix accounts in `gidNumber` (RFC 2307).
 */
import { filterText } from './filter-text.ts';
import type { DirectoryEntry, DirectoryResult } from './port.ts';
import { securityId } from './security-id.ts';

export const PRIMARY_GROUP_ATTRIBUTES = ['primaryGroupID', 'objectSid', 'gidNumber', 'uid'];

const GROUPS_AT_ONCE = 40; // A longer filter would exceed the limit of `fetch`.
const NO_SUCH_OBJECT = '32';
const NUMBERS_MAX = 1000; // More suggests a private group per account, and one search for all groups is cheaper.

/** Searches for groups in the same directory. */
type Search = (filter: string, attributes: readonly string[]) => Promise<DirectoryResult>;

/** Adds the primary group to `memberof`. */
export async function withPrimaryGroups(
  entries: readonly DirectoryEntry[],
  search: Search,
): Promise<DirectoryResult> {
  const end = await withWindowsGroups(entries, search);
  return end.kind === 'ok' ? withUnixGroups(end.entries, search) : end;
}

async function withWindowsGroups(
  entries: readonly DirectoryEntry[],
  search: Search,
): Promise<DirectoryResult> {
  const ids = [...new Set(entries.flatMap((entry) => primaryGroup(entry) ?? []))];
  const names = new Map<string, Uint8Array>();
  for (let at = 0; at < ids.length; at += GROUPS_AT_ONCE) {
    const some = ids.slice(at, at + GROUPS_AT_ONCE);
    const request = some.map((id) => `(objectSid=${filterText(id)})`);
    const end = await search(`(|${request.join('')})`, ['objectSid']);
    if (end.kind !== 'ok') return end;
    for (const { dn, attributes } of end.entries) {
      const id = securityId(attributes.objectsid?.[0] ?? new Uint8Array());
      if (id !== null) names.set(id, Buffer.from(dn));
    }
  }
  return {
    kind: 'ok',
    entries: entries.map((entry) => {
      const name = names.get(primaryGroup(entry) ?? '');
      return name ? inGroups(entry, [name]) : entry;
    }),
  };
}

async function withUnixGroups(entries: readonly DirectoryEntry[], search: Search): Promise<DirectoryResult> {
  const numberOf = (entry: DirectoryEntry): string =>
    entry.attributes.primarygroupid ? '' : textOf(entry, 'gidnumber');
  const numbers = [...new Set(entries.map(numberOf))].filter((number) => /^\d+$/.test(number));
  if (numbers.length === 0) return { kind: 'ok', entries };
  const some = numbers.length > NUMBERS_MAX ? ['*'] : numbers;
  let found: readonly DirectoryEntry[] = [];
  for (let at = 0; at < some.length; at += GROUPS_AT_ONCE) {
    const request = some.slice(at, at + GROUPS_AT_ONCE).map((number) => `(gidNumber=${number})`);
    const end = await search(`(&(objectClass=posixGroup)(|${request.join('')}))`, ['gidNumber']);
    if (end.kind === 'failed' && end.code === NO_SUCH_OBJECT) break; // The bind user cannot see groups.
    if (end.kind !== 'ok') return end;
    found = found.concat(end.entries);
  }
  const groups = Map.groupBy(found, (group) => textOf(group, 'gidnumber') || null);
  return {
    kind: 'ok',
    entries: entries.map((entry) => {
      // Skip the user's private group.
      const own = (groups.get(numberOf(entry)) ?? []).filter(
        ({ dn }) => !dn.startsWith(`cn=${textOf(entry, 'uid')},`),
      );
      return own.length === 0
        ? entry
        : inGroups(
            entry,
            own.map(({ dn }) => Buffer.from(dn)),
          );
    }),
  };
}

const textOf = ({ attributes }: DirectoryEntry, name: string): string =>
  Buffer.from(attributes[name]?.[0] ?? []).toString('utf8');

const inGroups = ({ dn, attributes }: DirectoryEntry, names: readonly Uint8Array[]): DirectoryEntry => ({
  dn,
  attributes: { ...attributes, memberof: [...(attributes.memberof ?? []), ...names] },
});

/** The group's SID is the account's with the last number replaced. */
function primaryGroup({ attributes }: DirectoryEntry): string | null {
  const [number] = attributes.primarygroupid ?? [];
  const own = securityId(attributes.objectsid?.[0] ?? new Uint8Array());
  return number && own ? own.replace(/\d+$/, () => Buffer.from(number).toString()) : null;
}
