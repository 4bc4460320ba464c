/**
 * Resolves each account's primary group, which appears neither in `memberOf` nor in the group's member list. Active
 * Directory has its number in `primaryGroupID`, and Unix accounts in `gidNumber` (RFC 2307).
 */
import { escapeFilterValue } from './escape-filter-value.ts';
import type { DirectoryEntry, DirectoryResult } from './port.ts';
import { parseSid } from './security-id.ts';

export const PRIMARY_GROUP_ATTRIBUTES = ['primaryGroupID', 'objectSid', 'gidNumber', 'uid'];

const GROUPS_PER_SEARCH = 40; // A longer filter would exceed the limit of `fetch`.
const NO_SUCH_OBJECT = '32';
const GIDS_MAX = 1000; // More suggests a private group per account, and one search for all groups is cheaper.

/** Searches for groups in the same directory. */
type Search = (filter: string, attributes: readonly string[]) => Promise<DirectoryResult>;

/** Adds the primary group to `memberof`. */
export async function withPrimaryGroups(
  entries: readonly DirectoryEntry[],
  search: Search,
): Promise<DirectoryResult> {
  const result = await withWindowsGroups(entries, search);
  return result.kind === 'ok' ? withUnixGroups(result.entries, search) : result;
}

async function withWindowsGroups(
  entries: readonly DirectoryEntry[],
  search: Search,
): Promise<DirectoryResult> {
  const sids = [...new Set(entries.flatMap((entry) => primaryGroupSid(entry) ?? []))];
  const groupDns = new Map<string, Uint8Array>();
  for (let offset = 0; offset < sids.length; offset += GROUPS_PER_SEARCH) {
    const batch = sids.slice(offset, offset + GROUPS_PER_SEARCH);
    const filters = batch.map((id) => `(objectSid=${escapeFilterValue(id)})`);
    const result = await search(`(|${filters.join('')})`, ['objectSid']);
    if (result.kind !== 'ok') return result;
    for (const { dn, attributes } of result.entries) {
      const id = parseSid(attributes.objectsid?.[0] ?? new Uint8Array());
      if (id !== null) groupDns.set(id, Buffer.from(dn));
    }
  }
  return {
    kind: 'ok',
    entries: entries.map((entry) => {
      const groupDn = groupDns.get(primaryGroupSid(entry) ?? '');
      return groupDn ? addGroups(entry, [groupDn]) : entry;
    }),
  };
}

async function withUnixGroups(entries: readonly DirectoryEntry[], search: Search): Promise<DirectoryResult> {
  const unixGroupId = (entry: DirectoryEntry): string =>
    entry.attributes.primarygroupid ? '' : firstValue(entry, 'gidnumber');
  const gids = [...new Set(entries.map(unixGroupId))].filter((gid) => /^\d+$/.test(gid));
  if (gids.length === 0) return { kind: 'ok', entries };
  const filterValues = gids.length > GIDS_MAX ? ['*'] : gids;
  let found: readonly DirectoryEntry[] = [];
  for (let offset = 0; offset < filterValues.length; offset += GROUPS_PER_SEARCH) {
    const filters = filterValues.slice(offset, offset + GROUPS_PER_SEARCH).map((gid) => `(gidNumber=${gid})`);
    const result = await search(`(&(objectClass=posixGroup)(|${filters.join('')}))`, ['gidNumber']);
    if (result.kind === 'failed' && result.code === NO_SUCH_OBJECT) break; // The bind user cannot see groups.
    if (result.kind !== 'ok') return result;
    found = found.concat(result.entries);
  }
  const groups = Map.groupBy(found, (group) => firstValue(group, 'gidnumber') || null);
  return {
    kind: 'ok',
    entries: entries.map((entry) => {
      // Skip the user's private group.
      const primaryGroups = (groups.get(unixGroupId(entry)) ?? []).filter(
        ({ dn }) => !dn.startsWith(`cn=${firstValue(entry, 'uid')},`),
      );
      const groupDns = primaryGroups.map(({ dn }) => Buffer.from(dn));
      return groupDns.length === 0 ? entry : addGroups(entry, groupDns);
    }),
  };
}

const firstValue = ({ attributes }: DirectoryEntry, name: string): string =>
  Buffer.from(attributes[name]?.[0] ?? []).toString('utf8');

const addGroups = ({ dn, attributes }: DirectoryEntry, groupDns: readonly Uint8Array[]): DirectoryEntry => ({
  dn,
  attributes: { ...attributes, memberof: [...(attributes.memberof ?? []), ...groupDns] },
});

/** The group's SID is the account's with the last number replaced. */
function primaryGroupSid({ attributes }: DirectoryEntry): string | null {
  const [rid] = attributes.primarygroupid ?? [];
  const accountSid = parseSid(attributes.objectsid?.[0] ?? new Uint8Array());
  return rid && accountSid ? accountSid.replace(/\d+$/, () => Buffer.from(rid).toString()) : null;
}
