/** Looks up keys in an LDAP directory: user certificates (RFC 4523, RFC 2798), and OpenPGP keys as GnuPG and PGP store them. */

import type { KeySource } from '#domain/pki/partners/key-search.ts';
import { resolveSearchBase } from '#node/platform/fetch/directory-base.ts';
import { escapeFilterValue } from '#node/platform/fetch/escape-filter-value.ts';
import type { DirectoryEntry, DirectorySearch } from '#node/platform/fetch/port.ts';
import type { LookupRequest, LookupResult } from './lookup-result.ts';
import { RESPONSE_BYTES_MAX, toFailedLookup } from './lookup-result.ts';

const ENTRIES_MAX = 10; // Per address. More means that the filter matches everyone.
const CERTIFICATE_ATTRIBUTES = ['usercertificate', 'usersmimecertificate'];
/** Active Directory does not support `;binary`, and other servers add it where needed (RFC 4522 §5). */
const REQUESTED_ATTRIBUTES = ['userCertificate', 'userSMIMECertificate', 'pgpKey'];
/** Attributes that a directory does not know match nothing. */
const DEFAULT_FILTER = '(|(mail=%a)(proxyAddresses=smtp:%a)(gpgMailbox=%a)(pgpUserID=*<%a>*))';

type Directory = Extract<KeySource, { kind: 'ldap' }>;

/** `password` is the decrypted password of `user`. */
export async function queryLdap(
  directory: Directory,
  password: string | null,
  { fetch, address, timeoutMs }: LookupRequest,
): Promise<LookupResult> {
  const { server, startTls, authority, user } = directory;
  const connection = {
    server: server.replace(/\/$/, ''),
    startTls,
    trust: authority ?? undefined,
    user: user ? { dn: user.dn, password: password ?? '' } : undefined,
    timeoutMs,
    bytesMax: RESPONSE_BYTES_MAX,
    entriesMax: ENTRIES_MAX + 1,
  } satisfies Partial<DirectorySearch>;
  const base = await resolveSearchBase(directory.base, connection, fetch);
  if (typeof base !== 'string') return toFailedLookup(base);
  const filter = (directory.filter || DEFAULT_FILTER).replaceAll('%a', () => escapeFilterValue(address));
  const search = { ...connection, base, scope: 'sub', filter, attributes: REQUESTED_ATTRIBUTES } as const;
  const response = await fetch.searchDirectory(search);
  if (response.kind !== 'ok') return toFailedLookup(response);
  const values = (names: readonly string[]): Uint8Array[] =>
    response.entries.flatMap(({ attributes }: DirectoryEntry) =>
      names.flatMap((name) => attributes[name] ?? []),
    );
  const found = { certificates: values(CERTIFICATE_ATTRIBUTES), openPgp: values(['pgpkey']) };
  const { entries, skippedReferrals: referrals = [] } = response;
  if (entries.length > ENTRIES_MAX)
    return { kind: 'success', found, incompleteReason: `more than ${ENTRIES_MAX} entries match` };
  if (entries.length === 0 && referrals.length > 0) {
    const incompleteReason = `the directory refers to ${referrals.join(', ')}: narrow the base, or use a server that has all entries`;
    return { kind: 'success', found, incompleteReason };
  }
  return { kind: 'success', found };
}
