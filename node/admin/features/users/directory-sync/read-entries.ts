/** Everybody in a directory of the company and its groups, from the first of its servers that answers. */
import type { DirectorySettings } from '#domain/users/directories.ts';
import {
  type ServerRequest,
  searchCertificates,
  searchServer,
} from '#node/admin/features/users/directory/read-server.ts';
import { isClosed } from '#node/mail/protect/directory/ldap-lookup.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { domainAbove } from '#node/platform/fetch/directory-base.ts';
import type { DirectoryEntry, DirectoryResult, FetchFailure, FetchPort } from '#node/platform/fetch/port.ts';
import { STATE_ATTRIBUTES } from './accounts.ts';
import { withExternalGroups } from './groups-outside.ts';

export interface ReadingPorts {
  readonly fetch: Pick<FetchPort, 'searchDirectory'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
}

export interface FoundEntries {
  /** The one that has answered. */
  readonly server: string;
  readonly people: readonly DirectoryEntry[];
  readonly groups: readonly DirectoryEntry[];
  /** Entries with their certificates; none where the settings do not ask for them. */
  readonly certificates: readonly DirectoryEntry[];
  /** Other servers that it refers to for more, and that the settings do not name. */
  readonly notAsked: readonly string[];
}

/** Who the person is, whatever the name; and whether the account is in use. */
const ACCOUNT_ATTRIBUTES = ['objectGUID', 'entryUUID', ...STATE_ATTRIBUTES];

const ALIVE_MS = 10_000; // A dead domain controller does not use up the time of the next one.

/** A server's failure; the last one where none answers. */
export type ReadResult = ({ readonly kind: 'ok' } & FoundEntries) | FetchFailure;

export async function readEntries(ports: ReadingPorts, settings: DirectorySettings): Promise<ReadResult> {
  const user = await userOf(ports, settings);
  const failures: string[] = [];
  for (const server of settings.servers) {
    const end = await readFrom(ports, requestTo(server, settings, user), settings);
    if (end.kind === 'ok') return end;
    failures.push(`${server}: ${end.detail}`);
  }
  return { kind: 'failed', detail: failures.join('; ') };
}

async function readFrom(
  ports: ReadingPorts,
  request: Omit<ServerRequest, 'what' | 'filter'>,
  { peopleFilter, groupsFilter, readsCertificates, publishes }: DirectorySettings,
): Promise<ReadResult> {
  const alive = await greet(ports, request);
  if (alive.kind !== 'ok') return alive;
  const people = await searchServer(
    ports.fetch,
    { ...request, what: 'people', filter: peopleFilter },
    ACCOUNT_ATTRIBUTES,
  );
  if (people.kind !== 'ok') return people;
  if (people.entries.length === 0) return { kind: 'failed', detail: 'it has nobody who fits' };
  const groups = await searchGroups(ports, request, groupsFilter, people.entries);
  if (groups.kind !== 'ok') return groups;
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
    groups: groups.entries,
    certificates: certificates.entries,
    notAsked,
  };
}

/** Those of the whole domain: people are in groups outside their own place, also by way of those below it. */
export async function searchGroups(
  { fetch }: Pick<ReadingPorts, 'fetch'>,
  request: Omit<ServerRequest, 'what' | 'filter'> & { readonly entriesMax?: number },
  filter: string,
  people: readonly DirectoryEntry[],
): Promise<DirectoryResult> {
  const below = await searchServer(fetch, { ...request, what: 'groups', filter });
  const domain = domainAbove(request.base);
  if (below.kind !== 'ok' || domain === request.base) return below;
  const all = await searchServer(fetch, { ...request, what: 'groups', filter, base: domain });
  if (isClosed(all)) return below;
  if (all.kind !== 'ok')
    return { ...all, detail: `groups of all ${domain} (a filter for groups reads fewer): ${all.detail}` };
  return {
    kind: 'ok',
    entries: withExternalGroups(below.entries, all.entries, people).slice(0, request.entriesMax),
    notAsked: [...(below.notAsked ?? []), ...(all.notAsked ?? [])],
  };
}

/** Connects and signs in, no more. */
export const greet = (
  { fetch }: Pick<ReadingPorts, 'fetch'>,
  { server, startTls, authority, user }: Omit<ServerRequest, 'what' | 'filter'>,
) =>
  fetch.searchDirectory({
    ...{ server, startTls, timeoutMs: ALIVE_MS, bytesMax: 1_000_000, entriesMax: 1 },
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
  if (user === null) return null;
  const password = await keys.openToken({ purpose: 'server-password', token: user.password });
  return { dn: user.dn, password: Buffer.from(password).toString('utf8') };
}
