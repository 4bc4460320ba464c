/**
 * Looks up users in an LDAP directory: their attributes and all their groups, including nested ones. A lookup is all or
 * nothing, because a rule could miss a user whose groups are incomplete.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { UNLISTED, type UserFacts } from '#domain/policy/facts.ts';
import { attributeName, DIRECTORY_ATTRIBUTES, findStandardAttribute } from '#domain/users/attribute-names.ts';
import {
  commonName,
  normaliseDn,
  parseCellAddresses,
  parseCellValues,
  toSingleLine,
} from '#domain/users/cell-values.ts';
import type { DirectorySettings } from '#domain/users/directories.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { extractDomainDn, resolveSearchBase } from '#node/platform/fetch/directory-base.ts';
import { escapeFilterValue } from '#node/platform/fetch/escape-filter-value.ts';
import type {
  DirectoryEntry,
  DirectoryResult,
  DirectorySearch,
  FetchPort,
} from '#node/platform/fetch/port.ts';
import { PRIMARY_GROUP_ATTRIBUTES, withPrimaryGroups } from '#node/platform/fetch/primary-groups.ts';
import { mergeFacts } from './user-directory.ts';

/** referral, noSuchObject and insufficientAccessRights (RFC 4511, appendix A). */
const ACCESS_DENIED_CODES = ['10', '32', '50'];

const RESPONSE_BYTES_MAX = 8 * 1024 * 1024;
const MEMBERS_BYTES_MAX = 48 * 1024 * 1024; // As much as synchronisation reads.
const ENTRIES_MAX = 5000; // Groups per user. Windows itself cannot sign in a user with more than about a thousand.
const NAMES_MAX = 15; // DNs per filter. Each can be a few hundred characters long and appears up to three times.
const LEVELS_MAX = 20; // Deeper group nesting is a misconfiguration and would take too long.

const ADDRESS_ATTRIBUTES = ['mail', 'proxyAddresses', 'userPrincipalName'];
const ATTRIBUTES = [
  ...ADDRESS_ATTRIBUTES,
  ...PRIMARY_GROUP_ATTRIBUTES,
  'memberOf',
  'uid',
  'objectClass',
  ...DIRECTORY_ATTRIBUTES,
];
const GROUP_CLASSES = ['group', 'groupofnames', 'groupofuniquenames', 'posixgroup', 'groupofurls'];
const GROUP_FILTER = `(|${GROUP_CLASSES.map((name) => `(objectClass=${name})`).join('')})`;

export interface DirectoryServer
  extends Pick<DirectorySettings, 'startTls' | 'authority' | 'follow' | 'base' | 'peopleFilter' | 'columns'> {
  readonly server: string;
  /** `password` is plaintext. */
  readonly user: { readonly dn: string; readonly password: string } | null;
}

/** The result is keyed by `addressKey`, with null for unknown addresses. Rejects if the directory does not respond in full. */
export async function lookUpUsers(
  fetch: Pick<FetchPort, 'searchDirectory'>,
  server: DirectoryServer,
  addresses: readonly string[],
  totalTimeoutMs: number,
): Promise<ReadonlyMap<string, UserFacts | null>> {
  const { searchUsers, searchGroups } = await prepareSearches(fetch, server, totalTimeoutMs);
  const addressKeys = new Set(addresses.map(addressKey));
  const userResult = await searchUsers(buildUserFilter(server, addressKeys), [
    ...ATTRIBUTES,
    ...server.columns,
  ]);
  const entries = await withPrimaryGroups(requireEntries(userResult), async (filter, attributes) => ({
    kind: 'ok',
    entries: await searchGroups(filter, attributes),
  }));
  const results = new Map<string, UserFacts | null>([...addressKeys].map((address) => [address, null]));
  let dynamicGroups: DynamicGroups | undefined;
  for (const entry of requireEntries(entries)) {
    const matchedAddresses = extractAddresses(entry).filter((address) => addressKeys.has(address));
    if (matchedAddresses.length === 0) continue;
    dynamicGroups ??= indexByMember(
      await searchGroups('(objectClass=groupOfURLs)', ['member', 'uniqueMember']),
    );
    const facts = {
      attributes: extractAttributes(entry, server.columns),
      groups: await resolveGroups(entry, dynamicGroups, searchGroups),
    };
    // Several entries may share an address.
    for (const address of matchedAddresses)
      results.set(address, mergeFacts(results.get(address) ?? UNLISTED, facts));
  }
  return results;
}

interface Searches {
  searchUsers(filter: string, attributes: readonly string[]): Promise<DirectoryResult>;
  /** Searches the whole domain, or only the base DN once access has been denied. */
  searchGroups(filter: string, attributes: readonly string[]): Promise<readonly DirectoryEntry[]>;
}

/** Resolves the base DN. All searches of one lookup share its timeout. */
async function prepareSearches(
  fetch: Pick<FetchPort, 'searchDirectory'>,
  server: DirectoryServer,
  totalTimeoutMs: number,
): Promise<Searches> {
  const deadlineMs = performance.now() + totalTimeoutMs;
  const searchOptions = (): Omit<DirectorySearch, 'base' | 'scope' | 'filter' | 'attributes'> => {
    const timeoutMs = Math.ceil(deadlineMs - performance.now());
    if (timeoutMs <= 0) throw new Error(`no answer within ${totalTimeoutMs} ms`);
    return {
      server: server.server.replace(/\/$/, ''),
      startTls: server.startTls,
      follow: server.follow,
      trust: server.authority ?? undefined,
      user: server.user ?? undefined,
      timeoutMs,
      bytesMax: RESPONSE_BYTES_MAX,
      entriesMax: ENTRIES_MAX,
    };
  };
  const base = await resolveSearchBase(server.base, searchOptions(), fetch);
  if (typeof base !== 'string') throw new Error(base.detail);
  const searchSubtree = (baseDn: string, filter: string, attributes: readonly string[]) =>
    fetch.searchDirectory({
      ...searchOptions(),
      bytesMax: attributes.includes('member') ? MEMBERS_BYTES_MAX : RESPONSE_BYTES_MAX,
      base: baseDn,
      scope: 'sub',
      filter,
      attributes,
      usePaging: true,
    });
  let groupBase = extractDomainDn(base);
  const searchGroups = async (filter: string, attributes: readonly string[]) => {
    const result = await searchSubtree(groupBase, filter, attributes);
    if (groupBase === base || !isAccessDenied(result)) return requireEntries(result);
    groupBase = base;
    return requireEntries(await searchSubtree(base, filter, attributes));
  };
  return { searchUsers: (filter, attributes) => searchSubtree(base, filter, attributes), searchGroups };
}

function buildUserFilter({ peopleFilter }: DirectoryServer, addressKeys: ReadonlySet<string>): string {
  const addressFilters = [...addressKeys]
    .map(escapeFilterValue)
    .flatMap((address) => [
      `(mail=${address})`,
      `(proxyAddresses=smtp:${address})`,
      `(userPrincipalName=${address})`,
    ]);
  const userFilter = peopleFilter.replace(/^(?!\().+/, '($&)'); // Synchronisation also accepts a filter without parentheses.
  return `(&${userFilter}(|${addressFilters.join('')}))`;
}

function requireEntries(result: DirectoryResult): readonly DirectoryEntry[] {
  if (result.kind !== 'ok') throw new Error(result.detail);
  return result.entries;
}

const attributeValues = ({ attributes }: DirectoryEntry, name: string): string[] =>
  (attributes[name.toLowerCase()] ?? []).map((value) => Buffer.from(value).toString('utf8'));

/** As in imported lists, the login name counts as an address only if the entry has no other. */
function extractAddresses(entry: DirectoryEntry): readonly string[] {
  const [mail = [], proxies = [], login = []] = ADDRESS_ATTRIBUTES.map((name) =>
    attributeValues(entry, name).flatMap((text) => parseCellAddresses(text).addresses),
  );
  return mail.length + proxies.length > 0 ? [...mail, ...proxies] : login;
}

function extractAttributes(entry: DirectoryEntry, columns: readonly string[]): UserFacts['attributes'] {
  const results = new Map<string, string[]>();
  for (const ldapName of Object.keys(entry.attributes)) {
    const column = columns.find((candidate) => candidate.toLowerCase() === ldapName);
    if (column === undefined && findStandardAttribute(ldapName) === null) continue;
    const name = attributeName(column ?? ldapName);
    const values = attributeValues(entry, ldapName).flatMap(parseCellValues);
    if (values.length > 0) results.set(name, [...new Set([...(results.get(name) ?? []), ...values])]);
  }
  return Object.fromEntries(results);
}

/** The DNs of dynamic groups, by member. OpenLDAP fills in their members after it has applied the search filter. */
type DynamicGroups = ReadonlyMap<string, readonly { readonly dn: string }[]>;

const dnKey = (dn: string): string => entryKey(normaliseDn(dn));

function indexByMember(groups: readonly DirectoryEntry[]): DynamicGroups {
  const links = groups.flatMap((group) =>
    [...attributeValues(group, 'member'), ...attributeValues(group, 'uniqueMember')].map((member) => ({
      member,
      dn: group.dn,
    })),
  );
  return Map.groupBy(links, ({ member }) => dnKey(member));
}

/** Resolves nesting level by level, because servers differ in whether and how they provide `memberOf`. */
async function resolveGroups(
  entry: DirectoryEntry,
  dynamicGroups: DynamicGroups,
  search: (filter: string, attributes: readonly string[]) => Promise<readonly DirectoryEntry[]>,
): Promise<string[]> {
  const isGroup = attributeValues(entry, 'objectClass').some((name) =>
    GROUP_CLASSES.includes(name.toLowerCase()),
  );
  const seen = new Map<string, string>();
  const addUnseen = (names: readonly string[]): string[] => {
    const unseen = names.filter((name) => !seen.has(entryKey(name)));
    for (const name of unseen) seen.set(entryKey(name), name);
    return unseen;
  };
  let currentLevel = [entry.dn, ...addUnseen(attributeValues(entry, 'memberOf').map(toSingleLine))];
  const accounts = attributeValues(entry, 'uid').map((uid) => `(memberUid=${escapeFilterValue(uid)})`);
  for (let level = 0; currentLevel.length > 0; level += 1) {
    if (level === LEVELS_MAX) throw new Error(`groups are nested more than ${LEVELS_MAX} levels deep`);
    const parentGroups = currentLevel
      .flatMap((member) => dynamicGroups.get(dnKey(member)) ?? [])
      .map(({ dn }) => toSingleLine(dn));
    for (let offset = 0; offset < currentLevel.length; offset += NAMES_MAX) {
      const members = currentLevel.slice(offset, offset + NAMES_MAX).map(escapeFilterValue);
      const queries = members.flatMap((dn) => [`(member=${dn})`, `(uniqueMember=${dn})`]);
      const uidFilters = level === 0 && offset === 0 ? accounts : [];
      const groups = await search(`(&${GROUP_FILTER}(|${[...queries, ...uidFilters].join('')}))`, ['cn']);
      parentGroups.push(...groups.map(({ dn }) => toSingleLine(dn)));
    }
    currentLevel = addUnseen(parentGroups);
  }
  return [...new Set([...(isGroup ? [entry.dn] : []), ...seen.values()].map(commonName))].sort();
}

/**
 * Synchronisation and lookups both search the whole domain for groups, and fall back to the base DN only if access is
 * denied. A limit or a failed referral does not count: the groups exist then, and users would silently lose their
 * memberships.
 */
export const isAccessDenied = (result: DirectoryResult): boolean =>
  result.kind === 'failed' && ACCESS_DENIED_CODES.includes(result.code ?? '') && result.isDirect === true;
