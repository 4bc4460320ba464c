/** Reads all users and groups from a cloud directory, or from the first of a directory's LDAP servers that responds. */

import { commonName, toSingleLine } from '#domain/users/cell-values.ts';
import { type CloudDirectory, cloudLabel } from '#domain/users/cloud-directory.ts';
import type { DirectorySettings } from '#domain/users/directories.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { sample } from '#node/admin/features/users/directory/directory-types.ts';
import {
  parenthesise,
  type ServerRequest,
  searchCertificates,
  searchServer,
} from '#node/admin/features/users/directory/read-server.ts';
import { unsealPassword } from '#node/admin/server/api/server-passwords.ts';
import { isAccessDenied } from '#node/mail/directory/ldap-lookup.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { extractDomainDn } from '#node/platform/fetch/directory-base.ts';
import type { DirectoryEntry, DirectoryResult, FetchFailure, FetchPort } from '#node/platform/fetch/port.ts';
import { CloudFailure } from '#node/platform/oauth/cloud-response.ts';
import { STATE_ATTRIBUTES } from './accounts.ts';
import type { CloudPorts } from './cloud/cloud-api.ts';
import { toDirectoryEntries } from './cloud/cloud-entries.ts';
import { readCloud } from './cloud/read-cloud.ts';
import type { SyncWarning } from './directories-types.ts';
import { attributeTexts, withExternalGroups } from './external-groups.ts';
import { withNestedMembers } from './nested-groups.ts';

export interface DirectoryReadPorts extends CloudPorts {
  readonly fetch: Pick<FetchPort, 'searchDirectory' | 'exchange'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
}

export interface DirectoryContents {
  /** The server that responded. */
  readonly server: string;
  readonly users: readonly DirectoryEntry[];
  readonly groups: readonly DirectoryEntry[];
  /** Entries with their certificates; empty unless the settings need them. */
  readonly certificates: readonly DirectoryEntry[];
  /** Referrals to servers that the settings do not list. */
  readonly notAsked: readonly string[];
  readonly warnings: readonly SyncWarning[];
  /** The IDs of disabled accounts that may be shared mailboxes. */
  readonly possibleSharedMailboxes?: ReadonlySet<string>;
  /** The `entryKey` of each name that several groups have. Set only if users may create groups themselves. */
  readonly duplicateNames?: ReadonlySet<string>;
}

const toWarnings = (kind: SyncWarning['kind'], names: readonly string[]): SyncWarning[] =>
  names.length === 0 ? [] : [{ kind, names: sample(names.toSorted()) }];

/** The attributes that give an account's stable ID and its state. */
const ACCOUNT_ATTRIBUTES = ['objectGUID', 'entryUUID', ...STATE_ATTRIBUTES];

const BIND_TIMEOUT_MS = 10_000; // A short check, so that a dead domain controller does not use up the next one's time.
const ROOT_ENTRY_BYTES_MAX = 1_000_000;

/** A failure means that no server could be read. */
export type ReadResult = ({ readonly kind: 'ok' } & DirectoryContents) | FetchFailure;

export async function readEntries(
  ports: DirectoryReadPorts,
  settings: DirectorySettings,
): Promise<ReadResult> {
  if (settings.cloud) return readFromCloud(ports, settings.cloud, settings);
  const user = await resolveBindUser(ports, settings);
  const failures: string[] = [];
  for (const server of settings.servers) {
    const result = await readFromLdap(ports, buildServerRequest(server, settings, user), settings);
    if (result.kind === 'ok') return result;
    failures.push(`${server}: ${result.detail}`);
  }
  return { kind: 'failed', detail: failures.join('; ') };
}

async function readFromCloud(
  ports: DirectoryReadPorts,
  cloud: CloudDirectory,
  settings: DirectorySettings,
): Promise<ReadResult> {
  const secret = await unsealPassword(ports.keys, cloud.secret);
  const contents = await readCloud(ports, { ...cloud, secret }, settings);
  if (contents instanceof CloudFailure) {
    const { message: detail, retryAtMs } = contents;
    return { kind: 'failed', detail, ...(retryAtMs !== undefined && { retryAtMs }) };
  }
  if (contents.users.every(({ state }) => state === 'external'))
    return { kind: 'failed', detail: 'no users match' };
  const { users, groups, duplicateNames } = toDirectoryEntries(contents);
  const { hiddenGroups, unknownMailboxes } = contents;
  const unknownAddresses = unknownMailboxes.map(({ addresses }) => addresses[0]!);
  return {
    kind: 'ok',
    server: cloudLabel(cloud),
    users,
    groups,
    certificates: [],
    notAsked: [],
    warnings: [
      ...toWarnings('hidden-groups', hiddenGroups),
      ...toWarnings('same-name', duplicateNames),
      ...toWarnings('unknown-mailboxes', unknownAddresses),
    ],
    duplicateNames: new Set(duplicateNames.map((name) => entryKey(toSingleLine(name)))),
    possibleSharedMailboxes: new Set(unknownMailboxes.map(({ id }) => id)),
  };
}

/** Where and how to search, whatever is searched for. */
type ServerAccess = Omit<ServerRequest, 'what' | 'filter'>;

const DYNAMIC_GROUPS = '(|(objectClass=groupOfURLs)(objectClass=msExchDynamicDistributionList))';

async function readFromLdap(
  ports: DirectoryReadPorts,
  request: ServerAccess,
  { peopleFilter, groupsFilter, readsCertificates, publishes }: DirectorySettings,
): Promise<ReadResult> {
  const bindResult = await checkBind(ports, request);
  if (bindResult.kind !== 'ok') return bindResult;
  const usersRequest = { ...request, what: 'people', filter: peopleFilter } as const;
  const users = await searchServer(ports.fetch, usersRequest, ACCOUNT_ATTRIBUTES);
  if (users.kind !== 'ok') return users;
  if (users.entries.length === 0) return { kind: 'failed', detail: 'no entries match' };
  const groups = await searchGroups(ports, request, groupsFilter, users.entries);
  if (groups.kind !== 'ok') return groups;
  const expandedGroups =
    groupsFilter === ''
      ? groups
      : await withNestedMembers(groups.entries, users.entries, (filter) =>
          searchGroups(ports, request, filter, users.entries),
        );
  if (expandedGroups.kind !== 'ok') return expandedGroups;
  const dynamicFilter = `(&${parenthesise(groupsFilter)}${DYNAMIC_GROUPS})`;
  const dynamic = await searchGroups(ports, request, dynamicFilter, []);
  if (dynamic.kind !== 'ok') return dynamic;
  // OpenLDAP lists their members only with the dynlist overlay, and Exchange never does.
  const unexpanded = dynamic.entries.filter(
    (group) => attributeTexts(group, 'member', 'uniquemember').length === 0,
  );
  const certificates =
    readsCertificates || publishes !== 'no'
      ? await searchCertificates(ports.fetch, { ...request, filter: peopleFilter }, ACCOUNT_ATTRIBUTES)
      : ({ kind: 'ok', entries: [] } as const);
  if (certificates.kind !== 'ok') return certificates;
  const notAsked = [...new Set([...(users.skippedReferrals ?? []), ...(groups.skippedReferrals ?? [])])];
  return {
    kind: 'ok',
    server: request.server,
    users: users.entries,
    groups: expandedGroups.entries,
    certificates: certificates.entries,
    notAsked,
    warnings: [
      ...toWarnings(
        'dynamic-groups',
        unexpanded.map(({ dn }) => commonName(dn)),
      ),
      ...toWarnings('other-domains', groupsWithMembersElsewhere(expandedGroups.entries, users.entries)),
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
    .filter((group) =>
      attributeTexts(group, 'member', 'uniquemember').some((dn) => !domains.has(domainKey(dn))),
    )
    .map(({ dn }) => commonName(dn));
}

/** Searches the whole domain, because users can be direct or nested members of groups outside their base DN. */
export async function searchGroups(
  { fetch }: Pick<DirectoryReadPorts, 'fetch'>,
  request: ServerAccess & { readonly entriesMax?: number },
  filter: string,
  users: readonly DirectoryEntry[],
): Promise<DirectoryResult> {
  const groupsInBase = await searchServer(fetch, { ...request, what: 'groups', filter });
  const domain = extractDomainDn(request.base);
  if (groupsInBase.kind !== 'ok' || domain === request.base) return groupsInBase;
  const domainGroups = await searchServer(fetch, { ...request, what: 'groups', filter, base: domain });
  if (isAccessDenied(domainGroups)) return groupsInBase;
  if (domainGroups.kind !== 'ok')
    return {
      ...domainGroups,
      detail: `groups of all ${domain} (a filter for groups reads fewer): ${domainGroups.detail}`,
    };
  const groups = withExternalGroups(groupsInBase.entries, domainGroups.entries, users);
  return {
    kind: 'ok',
    entries: groups.slice(0, request.entriesMax),
    skippedReferrals: [...(groupsInBase.skippedReferrals ?? []), ...(domainGroups.skippedReferrals ?? [])],
  };
}

/** Only connects and binds. */
export const checkBind = (
  { fetch }: Pick<DirectoryReadPorts, 'fetch'>,
  { server, startTls, authority, user }: ServerAccess,
) =>
  fetch.searchDirectory({
    server,
    startTls,
    timeoutMs: BIND_TIMEOUT_MS,
    bytesMax: ROOT_ENTRY_BYTES_MAX,
    entriesMax: 1,
    ...(authority !== null && { trust: authority }),
    ...(user && { user }),
    base: '',
    scope: 'base',
    filter: '(objectClass=*)',
    attributes: ['namingContexts'],
  });

export const buildServerRequest = (
  server: string,
  { startTls, authority, base, columns, follow }: DirectorySettings,
  user: ServerRequest['user'],
): ServerAccess => ({ server, startTls, authority, user, base, columns, follow });

export async function resolveBindUser(
  { keys }: Pick<DirectoryReadPorts, 'keys'>,
  { user }: DirectorySettings,
): Promise<ServerRequest['user']> {
  return user && { dn: user.dn, password: await unsealPassword(keys, user.password) };
}
