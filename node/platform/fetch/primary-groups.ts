/**
 * The primary group of accounts: it stands neither in their `memberOf` nor among its own members. Active Directory has its number in
 * `primaryGroupID`, accounts of Unix in `gidNumber` (RFC 2307).
 */
import { filterText } from './filter-text.ts';
import type { DirectoryEntry, DirectoryResult } from './port.ts';
import { securityId } from './security-id.ts';

export const PRIMARY_GROUP_ATTRIBUTES = ['primaryGroupID', 'objectSid', 'gidNumber', 'uid'];

const GROUPS_AT_ONCE = 40; // A filter with more is longer than `fetch` takes.
const NO_SUCH_OBJECT = '32';
const NUMBERS_MAX = 1000; // With more, each account has a group of its own: one question for all groups is less.

/** For groups in the same directory. */
type Search = (filter: string, attributes: readonly string[]) => Promise<DirectoryResult>;

/** Adds it to `memberof`. */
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
    if (end.kind === 'failed' && end.code === NO_SUCH_OBJECT) break; // This user sees people alone.
    if (end.kind !== 'ok') return end;
    found = found.concat(end.entries);
  }
  const groups = Map.groupBy(found, (group) => textOf(group, 'gidnumber') || null);
  return {
    kind: 'ok',
    entries: entries.map((entry) => {
      // The group that only has the name of the account says nothing.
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

/** In the domain of the account: only the last number is another one. */
function primaryGroup({ attributes }: DirectoryEntry): string | null {
  const [number] = attributes.primarygroupid ?? [];
  const own = securityId(attributes.objectsid?.[0] ?? new Uint8Array());
  return number && own ? own.replace(/\d+$/, () => Buffer.from(number).toString()) : null;
}
