/**
 * A directory with LDAP: certificates of people (RFC 4523, RFC 2798), and OpenPGP keys as GnuPG and PGP keep them there.
 */
import type { KeySource } from '#domain/pki/partners/key-search.ts';
import { baseOf } from '#node/platform/fetch/directory-base.ts';
import { filterText } from '#node/platform/fetch/filter-text.ts';
import type { DirectoryEntry, DirectorySearch } from '#node/platform/fetch/port.ts';
import { ANSWER_BYTES_MAX, type Asking, failed, type SourceAnswer } from './answer.ts';

const ENTRIES_MAX = 10; // Of one address; who has more is a search for everybody.
const CERTIFICATES = ['usercertificate', 'usersmimecertificate'];
/** Active Directory knows no `;binary`; others send it where it belongs (RFC 4522 §5). */
const ATTRIBUTES = ['userCertificate', 'userSMIMECertificate', 'pgpKey'];
/** Attributes that a directory does not know match nothing. */
const USUAL_FILTER = '(|(mail=%a)(proxyAddresses=smtp:%a)(gpgMailbox=%a)(pgpUserID=*<%a>*))';

type Directory = Extract<KeySource, { kind: 'ldap' }>;

/** `password`: of `user`, in clear. */
export async function askDirectory(
  directory: Directory,
  password: string | null,
  { fetch, address, timeoutMs }: Asking,
): Promise<SourceAnswer> {
  const { server, startTls, authority, user } = directory;
  const common = {
    server: server.replace(/\/$/, ''),
    startTls,
    trust: authority ?? undefined,
    user: user ? { dn: user.dn, password: password ?? '' } : undefined,
    timeoutMs,
    bytesMax: ANSWER_BYTES_MAX,
    entriesMax: ENTRIES_MAX,
  } satisfies Partial<DirectorySearch>;
  const base = await baseOf(directory.base, common, fetch);
  if (typeof base !== 'string') return failed(base);
  const filter = (directory.filter || USUAL_FILTER).replaceAll('%a', () => filterText(address));
  const end = await fetch.searchDirectory({ ...common, base, scope: 'sub', filter, attributes: ATTRIBUTES });
  if (end.kind !== 'ok') return failed(end);
  const values = (names: readonly string[]): Uint8Array[] =>
    end.entries.flatMap(({ attributes }: DirectoryEntry) => names.flatMap((name) => attributes[name] ?? []));
  return { kind: 'answered', found: { certificates: values(CERTIFICATES), openPgp: values(['pgpkey']) } };
}
