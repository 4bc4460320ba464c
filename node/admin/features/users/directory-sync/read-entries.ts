/** Reads all users and groups from a cloud directory, or from the first of a directory's LDAP servers that responds. */

import { commonName, normaliseDn, oneLine } from '#domain/users/cell-values.ts';
import { type CloudDirectory, cloudLabel } from '#domain/users/cloud-directory.ts';
import type { DirectorySettings } from '#domain/users/directories.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { sample } from '#node/admin/features/users/directory/directory-types.ts';
import {
  type ServerRequest,
  searchCertificates,
  searchServer,
} from '#node/admin/features/users/directory/read-server.ts';
import { openPassword } from '#node/admin/server/api/server-passwords.ts';
import { isAccessDenied } from '#node/mail/protect/directory/ldap-lookup.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { domainDnOf } from '#node/platform/fetch/directory-base.ts';
import type { DirectoryEntry, DirectoryResult, FetchFailure, FetchPort } from '#node/platform/fetch/port.ts';
import { STATE_ATTRIBUTES } from './accounts.ts';
import { CloudFailure, type CloudPorts } from './cloud/cloud-api.ts';
import { cloudEntries } from './cloud/cloud-entries.ts';
import { readCloud } from './cloud/read-cloud.ts';
import type { SyncWarning } from './directories-types.ts';
import { withNestedMembers } from './nested-groups.ts';

const keyOf = (dn: string): string => entryKey(normaliseDn(dn));
const nameOf = ({ dn }: DirectoryEntry): string => entryKey(commonName(dn));
const textsOf = ({ attributes }: DirectoryEntry, ...names: readonly string[]): string[] =>
  names.flatMap((name) => attributes[name] ?? []).map((value) => Buffer.from(value).toString('utf8'));
const valuesOf = (texts: readonly string[]): Uint8Array[] => texts.map((text) => Buffer.from(text));

/**
 * Combines the groups below the users' base DN with the others in `domain`. Pure.
 *
 * Lists identify a group by name, and another branch may also have a `Board`. The parents of such a group get its
 * members instead of its name; otherwise our own board would appear to be in them.
 */
function withExternalGroups(
  groupsInBase: readonly DirectoryEntry[],
  domain: readonly DirectoryEntry[],
  people: readonly DirectoryEntry[],
): readonly DirectoryEntry[] {
  if (groupsInBase.length === 0) return domain;
  const dnsInBase = new Set(groupsInBase.map(({ dn }) => keyOf(dn)));
  const groupsOutsideBase = domain.filter(({ dn }) => !dnsInBase.has(keyOf(dn)));
  const groups = [...groupsInBase, ...groupsOutsideBase];
  const byName = Map.groupBy(groups, nameOf);
  const sameNameGroups = new Map(
    groupsOutsideBase
      .filter((group) => byName.get(nameOf(group))!.length > 1)
      .map((group) => [keyOf(group.dn), group]),
  );
  if (sameNameGroups.size === 0) return groups;
  // A primary group does not list its members.
  const links = [...people, ...groups].flatMap((entry) =>
    textsOf(entry, 'memberof').map((above) => ({ above: keyOf(above), dn: entry.dn })),
  );
  const linked = Map.groupBy(links, ({ above }) => above);
  const membersOf = (group: DirectoryEntry): string[] => [
    ...textsOf(group, 'member', 'uniquemember'),
    ...(linked.get(keyOf(group.dn)) ?? []).map(({ dn }) => dn),
  ];
  const read = new Set(groups.map(({ dn }) => keyOf(dn)));
  return groups.map((group) => {
    const { dn } = group;
    const parts = new Set([group]);
    for (const part of parts)
      for (const sameNameGroup of membersOf(part).flatMap((item) => sameNameGroups.get(keyOf(item)) ?? []))
        parts.add(sameNameGroup);
    if (parts.size === 1 && !sameNameGroups.has(keyOf(dn))) return group;
    const members = new Set([...parts].flatMap(membersOf).filter((item) => !sameNameGroups.has(keyOf(item))));
    // Keep a parent group that was not read, since it has no member list through which it could be reached.
    const above = textsOf(group, 'memberof').filter(
      (item) => !sameNameGroups.has(keyOf(dn)) || !read.has(keyOf(item)),
    );
    const attributes = {
      ...group.attributes,
      ...{ member: valuesOf([...members]), uniquemember: [], memberof: valuesOf(above) },
      memberuid: [...parts].flatMap((part) => part.attributes.memberuid ?? []),
    };
    return { dn, attributes };
  });
}

export interface ReadingPorts extends CloudPorts {
  readonly fetch: Pick<FetchPort, 'searchDirectory' | 'exchange'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
}

export interface FoundEntries {
  /** The server that responded. */
  readonly server: string;
  readonly people: readonly DirectoryEntry[];
  readonly groups: readonly DirectoryEntry[];
  /** Entries with their certificates; empty unless the settings need them. */
  readonly certificates: readonly DirectoryEntry[];
  /** Referrals to servers that the settings do not list. */
  readonly notAsked: readonly string[];
  readonly warnings: readonly SyncWarning[];
  /** The IDs of disabled accounts that may be shared mailboxes. */
  readonly undecided?: ReadonlySet<string>;
  /** The `entryKey` of each name that several groups have. Set only if users may create groups themselves. */
  readonly sameNames?: ReadonlySet<string>;
}

const warning = (kind: SyncWarning['kind'], names: readonly string[]): SyncWarning[] =>
  names.length === 0 ? [] : [{ kind, names: sample(names.toSorted()) }];

/** The attributes that give an account's stable ID and its state. */
const ACCOUNT_ATTRIBUTES = ['objectGUID', 'entryUUID', ...STATE_ATTRIBUTES];

const BIND_TIMEOUT_MS = 10_000; // A short check, so that a dead domain controller does not use up the next one's time.

/** A failure means that no server could be read. */
export type ReadResult = ({ readonly kind: 'ok' } & FoundEntries) | FetchFailure;

export async function readEntries(ports: ReadingPorts, settings: DirectorySettings): Promise<ReadResult> {
  if (settings.cloud) return readFromCloud(ports, settings.cloud, settings);
  const user = await userOf(ports, settings);
  const failures: string[] = [];
  for (const server of settings.servers) {
    const result = await readFrom(ports, requestTo(server, settings, user), settings);
    if (result.kind === 'ok') return result;
    failures.push(`${server}: ${result.detail}`);
  }
  return { kind: 'failed', detail: failures.join('; ') };
}

async function readFromCloud(
  ports: ReadingPorts,
  cloud: CloudDirectory,
  settings: DirectorySettings,
): Promise<ReadResult> {
  const secret = await openPassword(ports.keys, cloud.secret);
  const found = await readCloud(ports, { ...cloud, secret }, settings);
  if (found instanceof CloudFailure) {
    const { message: detail, retryAtMs } = found;
    return { kind: 'failed', detail, ...(retryAtMs !== undefined && { retryAtMs }) };
  }
  if (found.users.every(({ state }) => state === 'external'))
    return { kind: 'failed', detail: 'no users match' };
  const { people, groups, sameNames } = cloudEntries(found);
  const { hiddenGroups, unknownMailboxes } = found;
  const unknown = unknownMailboxes.map(({ addresses }) => addresses[0]!);
  return {
    ...{ kind: 'ok', server: cloudLabel(cloud), people, groups, certificates: [], notAsked: [] },
    warnings: [
      ...warning('hidden-groups', hiddenGroups),
      ...warning('same-name', sameNames),
      ...warning('unknown-mailboxes', unknown),
    ],
    sameNames: new Set(sameNames.map((name) => entryKey(oneLine(name)))),
    undecided: new Set(unknownMailboxes.map(({ id }) => id)),
  };
}

const DYNAMIC_GROUPS = '(|(objectClass=groupOfURLs)(objectClass=msExchDynamicDistributionList))';

async function readFrom(
  ports: ReadingPorts,
  request: Omit<ServerRequest, 'what' | 'filter'>,
  { peopleFilter, groupsFilter, readsCertificates, publishes }: DirectorySettings,
): Promise<ReadResult> {
  const bindResult = await checkBind(ports, request);
  if (bindResult.kind !== 'ok') return bindResult;
  const peopleRequest = { ...request, what: 'people', filter: peopleFilter } as const;
  const people = await searchServer(ports.fetch, peopleRequest, ACCOUNT_ATTRIBUTES);
  if (people.kind !== 'ok') return people;
  if (people.entries.length === 0) return { kind: 'failed', detail: 'no entries match' };
  const groups = await searchGroups(ports, request, groupsFilter, people.entries);
  if (groups.kind !== 'ok') return groups;
  const complete =
    groupsFilter === ''
      ? groups
      : await withNestedMembers(groups.entries, people.entries, (filter) =>
          searchGroups(ports, request, filter, people.entries),
        );
  if (complete.kind !== 'ok') return complete;
  const dynamicFilter = `(&${groupsFilter.replace(/^(?!\().+/, '($&)')}${DYNAMIC_GROUPS})`;
  const dynamic = await searchGroups(ports, request, dynamicFilter, []);
  if (dynamic.kind !== 'ok') return dynamic;
  // OpenLDAP lists their members only with the dynlist overlay, and Exchange never does.
  const unexpanded = dynamic.entries.filter((group) => textsOf(group, 'member', 'uniquemember').length === 0);
  const certificates =
    readsCertificates || publishes !== 'no'
      ? await searchCertificates(ports.fetch, { ...request, filter: peopleFilter }, ACCOUNT_ATTRIBUTES)
      : ({ kind: 'ok', entries: [] } as const);
  if (certificates.kind !== 'ok') return certificates;
  const notAsked = [...new Set([...(people.notAsked ?? []), ...(groups.notAsked ?? [])])];
  return {
    kind: 'ok',
    server: request.server,
    people: people.entries,
    groups: complete.entries,
    certificates: certificates.entries,
    notAsked,
    warnings: [
      ...warning(
        'dynamic-groups',
        unexpanded.map(({ dn }) => commonName(dn)),
      ),
      ...warning('other-domains', groupsWithMembersElsewhere(complete.entries, people.entries)),
    ],
  };
}

/** Active Directory refers only to child domains, so the referrals do not show whether members are missing. */
function groupsWithMembersElsewhere(
  groups: readonly DirectoryEntry[],
  users: readonly DirectoryEntry[],
): string[] {
  const domainKey = (dn: string): string =>
    /(?:^|,)(dc=[^#]*)/.exec(dn.toLowerCase().replaceAll(' ', ''))?.[1] ?? '';
  const domains = new Set(['', ...[...users, ...groups].map(({ dn }) => domainKey(dn))]);
  return groups
    .filter((group) => textsOf(group, 'member', 'uniquemember').some((dn) => !domains.has(domainKey(dn))))
    .map(({ dn }) => commonName(dn));
}

/** Searches the whole domain, because users can be direct or nested members of groups outside their base DN. */
export async function searchGroups(
  { fetch }: Pick<ReadingPorts, 'fetch'>,
  request: Omit<ServerRequest, 'what' | 'filter'> & { readonly entriesMax?: number },
  filter: string,
  people: readonly DirectoryEntry[],
): Promise<DirectoryResult> {
  const groupsInBase = await searchServer(fetch, { ...request, what: 'groups', filter });
  const domain = domainDnOf(request.base);
  if (groupsInBase.kind !== 'ok' || domain === request.base) return groupsInBase;
  const all = await searchServer(fetch, { ...request, what: 'groups', filter, base: domain });
  if (isAccessDenied(all)) return groupsInBase;
  if (all.kind !== 'ok')
    return { ...all, detail: `groups of all ${domain} (a filter for groups reads fewer): ${all.detail}` };
  return {
    kind: 'ok',
    entries: withExternalGroups(groupsInBase.entries, all.entries, people).slice(0, request.entriesMax),
    notAsked: [...(groupsInBase.notAsked ?? []), ...(all.notAsked ?? [])],
  };
}

/** Only connects and binds. */
export const checkBind = (
  { fetch }: Pick<ReadingPorts, 'fetch'>,
  { server, startTls, authority, user }: Omit<ServerRequest, 'what' | 'filter'>,
) =>
  fetch.searchDirectory({
    ...{ server, startTls, timeoutMs: BIND_TIMEOUT_MS, bytesMax: 1_000_000, entriesMax: 1 },
    ...(authority !== null && { trust: authority }),
    ...(user && { user }),
    ...{ base: '', scope: 'base', filter: '(objectClass=*)', attributes: ['namingContexts'] },
  });

export const requestTo = (
  server: string,
  { startTls, authority, base, columns, follow }: DirectorySettings,
  user: ServerRequest['user'],
): Omit<ServerRequest, 'what' | 'filter'> => ({ server, startTls, authority, user, base, columns, follow });

export async function userOf(
  { keys }: Pick<ReadingPorts, 'keys'>,
  { user }: DirectorySettings,
): Promise<ServerRequest['user']> {
  return user && { dn: user.dn, password: await openPassword(keys, user.password) };
}
