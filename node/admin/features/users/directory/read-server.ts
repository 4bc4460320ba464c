/** Reads users or groups from a directory server (LDAP, Active Directory). */

import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText, type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import { extractDomainDn, resolveSearchBase } from '#node/platform/fetch/directory-base.ts';
import type {
  DirectoryEntry,
  DirectoryResult,
  DirectoryServer,
  FetchFailure,
  FetchPort,
} from '#node/platform/fetch/port.ts';
import { PRIMARY_GROUP_ATTRIBUTES, withPrimaryGroups } from '#node/platform/fetch/primary-groups.ts';
import { accountKind, KIND_ATTRIBUTES } from './account-kind.ts';
import { EXPORTED_ATTRIBUTES, entriesToLdif } from './exported-entries.ts';
import type { KnownNames } from './known-names.ts';

export interface ServerRequest {
  /** `ldap://host:port` or `ldaps://host:port`. */
  readonly server: string;
  readonly startTls: boolean;
  /** The CA in PEM format; null for a public CA. */
  readonly authority: string | null;
  /** Null for an anonymous bind. The credentials are not stored. */
  readonly user: { readonly dn: string; readonly password: string } | null;
  /** The servers to which referrals are followed; see `DirectorySearch`. */
  readonly follow: readonly string[];
  /** If empty, the directory's own naming context is used. */
  readonly base: string;
  /** An RFC 4515 filter. If empty, all users with an email address, or all groups. */
  readonly filter: string;
  /** The kind of entries to read. */
  readonly what: 'people' | 'groups';
  /** Additional attributes to read. Invalid names are ignored. */
  readonly columns: readonly string[];
}

const ENTRIES_MAX = 200_000;
const RESPONSE_BYTES_MAX = 48 * 1024 * 1024; // 100,000 users with five groups each; IPC messages are limited to 64 MB.
const TIMEOUT_MS = 60_000;

/** Avoid `!`: with a class that OpenLDAP does not know, it makes the whole filter match nothing. */
export const FILTERS = {
  people: '(&(|(objectClass=person)(objectClass=user))(|(mail=*)(proxyAddresses=*)))',
  logins: '(&(|(objectClass=person)(objectClass=user))(|(mail=*)(proxyAddresses=*)(userPrincipalName=*)))',
  groups:
    '(|(objectClass=group)(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup)(objectClass=groupOfURLs))',
};

/** Attributes that are read but not exported. */
const INTERNAL_ATTRIBUTES = { people: [...KIND_ATTRIBUTES, ...PRIMARY_GROUP_ATTRIBUTES], groups: [] };

export interface DirectoryExport {
  readonly file: Uint8Array;
  /** Referrals to servers that `follow` does not list. */
  readonly notAsked: readonly string[];
}

export async function readServer(
  fetch: Pick<FetchPort, 'searchDirectory'>,
  request: ServerRequest,
  knownNames: KnownNames,
): Promise<DirectoryExport> {
  const { what, base, columns } = request;
  const result = await searchServer(fetch, request);
  if (result.kind !== 'ok') throw directoryRefusal(result);
  if (result.entries.length === 0)
    throw new AdminRefusal('unknown', 'directories.noEntries', {
      kind: what,
      base: base || refusalText('directories.root'),
    });
  return {
    file: entriesToLdif(result.entries, what, columns, knownNames),
    notAsked: result.skippedReferrals ?? [],
  };
}

type ServerConnection = Pick<ServerRequest, 'server' | 'startTls' | 'authority' | 'user'>;

export const toDirectoryServer = ({
  server,
  startTls,
  authority,
  user,
}: ServerConnection): DirectoryServer => ({
  server: server.replace(/\/$/, ''),
  startTls,
  ...(authority !== null && { trust: authority }),
  ...(user && { user }),
  timeoutMs: TIMEOUT_MS,
  bytesMax: RESPONSE_BYTES_MAX,
});

/** `extraAttributes` lists attributes that are read but are not columns of the file. */
export async function searchServer(
  fetch: Pick<FetchPort, 'searchDirectory'>,
  request: ServerRequest & { readonly entriesMax?: number },
  extraAttributes: readonly string[] = [],
): Promise<DirectoryResult> {
  const { what, columns, entriesMax, follow } = request;
  const common = { ...toDirectoryServer(request), follow, entriesMax: entriesMax ?? ENTRIES_MAX };
  const base = await resolveSearchBase(request.base, common, fetch);
  if (typeof base !== 'string') return base;
  const readsLogins = what === 'people' && columns.some((name) => name.toLowerCase() === 'userprincipalname');
  const attributes = [
    ...EXPORTED_ATTRIBUTES[what],
    ...INTERNAL_ATTRIBUTES[what],
    ...extraAttributes,
    ...(what === 'people' ? columns.filter(isAttribute) : []),
  ];
  const usePaging = entriesMax === undefined;
  const result = await fetch.searchDirectory({
    ...common,
    base,
    scope: 'sub',
    filter: request.filter || FILTERS[readsLogins ? 'logins' : what],
    attributes: [...new Set(attributes)],
    usePaging,
  });
  if (result.kind !== 'ok' || what === 'groups') return result;
  const users = result.entries.filter((entry) => ['person', 'shared'].includes(accountKind(entry)));
  const groupSearch = { ...common, base: extractDomainDn(base), scope: 'sub', usePaging } as const;
  const resolved = await withPrimaryGroups(users, (filter, requestedAttributes) =>
    fetch.searchDirectory({ ...groupSearch, filter, attributes: requestedAttributes }),
  );
  return resolved.kind === 'ok' ? { ...result, entries: resolved.entries } : resolved;
}

/** Wraps a filter in parentheses, unless it has them or is empty. */
export const parenthesise = (filter: string): string => filter.replace(/^(?!\().+/, '($&)');

const FIRST_CHARACTERS = [...'abcdefghijklmnopqrstuvwxyz0123456789'];

/**
 * Reads the entries that have certificates, with only those and `extraAttributes`. If the result is too large, the
 * search is split by the first character of `mail`.
 */
export async function searchCertificates(
  fetch: Pick<FetchPort, 'searchDirectory'>,
  request: Omit<ServerRequest, 'what'>,
  extraAttributes: readonly string[],
): Promise<DirectoryResult> {
  const common = { ...toDirectoryServer(request), follow: request.follow, entriesMax: ENTRIES_MAX };
  const base = await resolveSearchBase(request.base, common, fetch);
  if (typeof base !== 'string') return base;
  const userFilter = parenthesise(request.filter);
  const search = (filterTerm: string): Promise<DirectoryResult> =>
    fetch.searchDirectory({
      ...common,
      base,
      scope: 'sub',
      usePaging: true,
      filter: `(&${userFilter}(|(userCertificate=*)(userSMIMECertificate=*))${filterTerm})`,
      attributes: ['userCertificate', 'userSMIMECertificate', ...KIND_ATTRIBUTES, ...extraAttributes],
    });
  const unsplitResult = await search('');
  if (unsplitResult.kind !== 'too-large') return unsplitResult;
  const filterTerms = FIRST_CHARACTERS.map((first) => `(mail=${first}*)`);
  const entries = new Map<string, DirectoryEntry>();
  for (const filterTerm of [...filterTerms, `(!(|${filterTerms.join('')}))`]) {
    const result = await search(filterTerm);
    if (result.kind !== 'ok') return result;
    for (const entry of result.entries) entries.set(entry.dn, entry);
  }
  return { kind: 'ok', entries: [...entries.values()] };
}

const isAttribute = (name: string): boolean => /^[a-z][a-z0-9-]{0,99}$/i.test(name); // RFC 4512 §1.4

/** Matches Node's and OpenSSL's certificate error codes. */
export const isCertificateFailure = ({ code = '' }: FetchFailure): boolean =>
  /CERT|ISSUER|SIGNATURE|ALTNAME/.test(code);

export const describeDirectoryFailure = (failure: FetchFailure): RefusalText =>
  isCertificateFailure(failure)
    ? refusalText('directories.untrustedCertificate', { detail: failure.detail })
    : quotedText(failure.detail);

export const directoryRefusal = (failure: FetchFailure): AdminRefusal =>
  new AdminRefusal(
    failure.kind === 'refused' || failure.kind === 'too-large' ? 'not-allowed' : 'unavailable',
    'directories.searchFailed',
    { cause: describeDirectoryFailure(failure) },
  );
