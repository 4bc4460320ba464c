/** Adds to LDAP groups the members of the nested groups that the group filter omits. */

import { commonName, normaliseDn } from '#domain/users/cell-values.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { FILTERS } from '#node/admin/features/users/directory/read-server.ts';
import { escapeFilterValue } from '#node/platform/fetch/escape-filter-value.ts';
import type { DirectoryEntry, DirectoryResult } from '#node/platform/fetch/port.ts';

const TERMS_CHARS_MAX = 3500; // `fetch` accepts filters of up to 4,000 characters.

const dnKey = (dn: string): string => entryKey(normaliseDn(dn));
const toStrings = (values: readonly Uint8Array[] = []): string[] =>
  values.map((value) => Buffer.from(value).toString('utf8'));
const memberDns = ({ attributes }: DirectoryEntry): string[] => [
  ...toStrings(attributes.member),
  ...toStrings(attributes.uniquemember),
];

/** Searches by name, because servers differ in how a filter can match a DN. */
function* buildGroupFilters(dns: readonly string[]): Generator<string> {
  let terms = '';
  for (const name of new Set(dns.map(commonName))) {
    const term = `(cn=${escapeFilterValue(name)})`;
    if (terms.length + term.length > TERMS_CHARS_MAX) {
      yield `(&${FILTERS.groups}(|${terms}))`;
      terms = '';
    }
    terms += term;
  }
  if (terms !== '') yield `(&${FILTERS.groups}(|${terms}))`;
}

type Search = (filter: string) => Promise<DirectoryResult>;

export async function withNestedMembers(
  groups: readonly DirectoryEntry[],
  users: readonly DirectoryEntry[],
  search: Search,
): Promise<DirectoryResult> {
  const omitted = await searchOmittedGroups(groups, users, search);
  if (omitted.kind !== 'ok') return omitted;
  const omittedGroups = new Map(omitted.entries.map((group) => [dnKey(group.dn), group]));
  // A primary group does not list its members.
  const links = users.flatMap(({ dn, attributes }) =>
    toStrings(attributes.memberof).map((group) => ({ dn, group })),
  );
  const linksByGroup = Map.groupBy(links, ({ group }) => dnKey(group));
  return { kind: 'ok', entries: groups.map((group) => flatten(group, omittedGroups, linksByGroup)) };
}

/** Follows the members that are neither a known group nor a user, one level of nesting at a time. */
async function searchOmittedGroups(
  groups: readonly DirectoryEntry[],
  users: readonly DirectoryEntry[],
  search: Search,
): Promise<DirectoryResult> {
  const seen = new Set([...groups, ...users].map(({ dn }) => dnKey(dn)));
  const levels: DirectoryEntry[][] = [];
  for (let level = groups; level.length > 0;) {
    const unknownDns = level.flatMap(memberDns).filter((dn) => /^cn=/i.test(dn) && !seen.has(dnKey(dn)));
    const pendingKeys = new Set(unknownDns.map(dnKey));
    for (const key of pendingKeys) seen.add(key);
    const nestedGroups: DirectoryEntry[] = [];
    for (const filter of buildGroupFilters(unknownDns)) {
      const result = await search(filter);
      if (result.kind !== 'ok') return result;
      nestedGroups.push(...result.entries.filter(({ dn }) => pendingKeys.has(dnKey(dn))));
    }
    levels.push(nestedGroups);
    level = nestedGroups;
  }
  return { kind: 'ok', entries: levels.flat() };
}

/** Both maps are keyed by `dnKey` of a group. `linksByGroup` holds the users who name it in `memberOf`. */
function flatten(
  group: DirectoryEntry,
  omittedGroups: ReadonlyMap<string, DirectoryEntry>,
  linksByGroup: ReadonlyMap<string, readonly { readonly dn: string }[]>,
): DirectoryEntry {
  const includedGroups = new Set([group]);
  const members = new Set(memberDns(group));
  for (const includedGroup of includedGroups) {
    for (const dn of memberDns(includedGroup)) {
      const nested = omittedGroups.get(dnKey(dn));
      if (nested) includedGroups.add(nested);
      else members.add(dn);
    }
    for (const { dn } of linksByGroup.get(dnKey(includedGroup.dn)) ?? []) members.add(dn);
  }
  if (includedGroups.size === 1) return group;
  const member = [...members].map((dn) => Buffer.from(dn));
  const memberuid = [...includedGroups].flatMap(({ attributes }) => attributes.memberuid ?? []);
  return { dn: group.dn, attributes: { ...group.attributes, member, uniquemember: [], memberuid } };
}
