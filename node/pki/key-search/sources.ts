/** Queries one key source using its protocol. Never rejects for network errors. */

import { hash, randomBytes } from 'node:crypto';
import type { KeySource } from '#domain/pki/partners/key-search.ts';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { resolveSearchBase } from '#node/platform/fetch/directory-base.ts';
import { escapeFilterValue } from '#node/platform/fetch/escape-filter-value.ts';
import type {
  DirectoryEntry,
  DirectorySearch,
  DnsResult,
  ExchangeRequest,
  ExchangeResult,
  FetchFailure,
  FetchPort,
} from '#node/platform/fetch/port.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import type { LookupRequest, LookupResult } from './lookup-result.ts';
import {
  httpStatusFailure,
  looksLikeOpenPgp,
  NOT_FOUND,
  openPgpResult,
  RESPONSE_BYTES_MAX,
  splitAddress,
  toFailedLookup,
} from './lookup-result.ts';

/** No HTTPS service for this name: no TLS, or the certificate of a parked site. */
const NO_SERVICE = /EPROTO|ERR_SSL_|CERT_ALTNAME_INVALID|DEPTH_ZERO_SELF_SIGNED/;
/** The server sent no CA certificate, as carelessly configured web servers do. */
const NO_CHAIN = 'UNABLE_TO_VERIFY_LEAF_SIGNATURE';
const NOT_A_KEY = 'the response is not a key';
const COMPARISON_MS = 2000; // Most catch-all sites have no directory, and must not delay a message.
const CA_HINT = 'if a proxy or firewall inspects TLS, put its CA in fetch.tlsCaFile';
/** How web firewalls block a client: AWS WAF also with 202 (challenge) and 405 (CAPTCHA), ModSecurity often with 406. */
const BLOCKED_STATUSES = [202, 403, 405, 406, 418, 451];

type HttpRequest = (url: string, options?: Partial<ExchangeRequest>) => Promise<ExchangeResult>;

/** `refusedBy` is the host that refused the connection. */
type WkdResult = LookupResult & { readonly refusedBy?: string | undefined };

type WkdRequest = Omit<LookupRequest, 'fetch'> & { readonly fetch: Pick<FetchPort, 'exchange'> };

export async function queryWkd({ fetch, address, timeoutMs }: WkdRequest): Promise<WkdResult> {
  const { local, domain } = splitAddress(address);
  if (domain.startsWith('[')) return NOT_FOUND; // An address literal.
  const file = `hu/${wkdName(local)}?l=${encodeURIComponent(local)}`;
  const request: HttpRequest = (url, options) =>
    fetch.exchange({ method: 'GET', url, headers: {}, timeoutMs, bytesMax: RESPONSE_BYTES_MAX, ...options });
  const advanced = `https://openpgpkey.${domain}/.well-known/openpgpkey/${domain}/${file}`;
  const response = await request(advanced);
  if (
    response.kind === 'ok' ||
    !(response.isHostNotFound || response.code === 'EUNRESOLVED' || response.code === 'EAI_AGAIN')
  )
    return detectOutage(await toWkdResult(response, advanced, request), domain, request);
  const direct = `https://${domain}/.well-known/openpgpkey/${file}`;
  const result = await toWkdResult(await request(direct), direct, request);
  // After a DNS failure the first host may exist, so only a key is conclusive.
  const isConclusive =
    response.code !== 'EAI_AGAIN' || (result.kind === 'success' && result.found.openPgp.length > 0);
  return isConclusive ? result : toFailedLookup(response);
}

/** `result` is from `openpgpkey.<domain>`. Turns "no directory" into a temporary failure if that host really exists. */
async function detectOutage(result: WkdResult, domain: string, request: HttpRequest): Promise<WkdResult> {
  if (result.kind !== 'success' || !result.noDirectoryReason) return result;
  // Unless it comes from a DNS wildcard, this host name exists only for the directory, so the directory is down.
  const wildcardProbe = await request(`https://openpgpkey-${randomBytes(6).toString('hex')}.${domain}/`, {
    method: 'HEAD',
    redirects: 'none',
  });
  if (wildcardProbe.kind === 'ok' || !(wildcardProbe.isHostNotFound || wildcardProbe.code === 'EAI_AGAIN'))
    return result;
  return {
    kind: 'unavailable',
    reason: `${result.noDirectoryReason}, although openpgpkey.${domain} exists`,
    isRequestSpecific: true,
    refusedBy: result.refusedBy,
  };
}

const noDirectory = (detail: string): LookupResult & { kind: 'success' } => ({
  kind: 'success',
  found: { certificates: [], openPgp: [] },
  noDirectoryReason: `no Web Key Directory: ${detail}`,
});

async function toWkdResult(response: ExchangeResult, url: string, request: HttpRequest): Promise<WkdResult> {
  if (response.kind !== 'ok') return toWkdFailure(response, url, request);
  const { status, bytes } = response;
  if (status === 200) {
    if (looksLikeOpenPgp(bytes)) return openPgpResult(bytes);
    return (await isMissingFile(bytes, url, request)) ? NOT_FOUND : noDirectory(NOT_A_KEY);
  }
  if (status === 404 || status === 410) return NOT_FOUND;
  if (BLOCKED_STATUSES.includes(status)) {
    // Many sites deny paths that start with a dot. A firewall that blocks the gateway blocks the home page too.
    const home = await request(new URL('/', url).href, { method: 'HEAD' });
    if (home.kind !== 'ok' || home.status !== 200) return httpStatusFailure(response);
    // A directory in object storage responds with 403 for a missing key, but serves its policy file.
    const policy = status === 403 ? await request(new URL('../policy', url).href, { method: 'HEAD' }) : null;
    return policy?.kind === 'ok' && policy.status === 200 ? NOT_FOUND : noDirectory(`status ${status}`);
  }
  return status === 407 || status === 408 || status === 429 || status >= 500 || isRedirect(status)
    ? httpStatusFailure(response)
    : noDirectory(`status ${status}`);
}

/** Some static sites serve their home page for every missing file. A real policy file shows that the directory is up. */
async function isMissingFile(page: Uint8Array, url: string, request: HttpRequest): Promise<boolean> {
  if (!isMarkup(page)) return false;
  const options = { timeoutMs: COMPARISON_MS };
  const policy = await request(new URL('../policy', url).href, options);
  if (policy.kind !== 'ok' || policy.status !== 200 || isMarkup(policy.bytes)) return false;
  const home = await request(new URL('/', url).href, options);
  return home.kind === 'ok' && home.status === 200 && Buffer.compare(home.bytes, page) === 0;
}

const isMarkup = (bytes: Uint8Array): boolean =>
  /^\s*</.test(Buffer.from(bytes.subarray(0, 1024)).toString());

async function toWkdFailure(response: FetchFailure, url: string, request: HttpRequest): Promise<WkdResult> {
  if (response.isHostNotFound) return NOT_FOUND;
  if (response.kind === 'timeout') return toFailedLookup(response);
  if (response.kind === 'too-large') return noDirectory(response.detail);
  // Find out whether the host itself failed, or a redirect target.
  const first = await request(url, { redirects: 'none' });
  if (first.kind === 'ok') {
    const target = URL.parse(first.headers.location?.[0] ?? '', url);
    const isCatchAll = isRedirect(first.status) && target?.pathname === '/';
    return isCatchAll ? noDirectory('a redirect to a home page') : toFailedLookup(response);
  }
  const { kind, code = '', detail, isProxied } = first;
  if (code === 'ECONNREFUSED') return { ...noDirectory(detail), refusedBy: new URL(url).host };
  // On the host that exists only for the directory, an expired certificate is an outage.
  const isAbandonedSite = code === 'CERT_HAS_EXPIRED' && !url.startsWith('https://openpgpkey.');
  if (kind === 'refused' || isAbandonedSite || NO_SERVICE.test(code) || (code === NO_CHAIN && !isProxied))
    return noDirectory(detail);
  // Behind TLS inspection every directory has a certificate from an unknown CA.
  return toFailedLookup(isUnknownCa(code) ? { ...first, detail: `${detail}; ${CA_HINT}` } : response);
}

const isRedirect = (status: number): boolean => status >= 300 && status < 400;

// OpenPGP key servers: HKP (draft-ietf-openpgp-hkp) and verifying servers such as keys.openpgp.org (VKS).

const HKP_PORT = 11_371;

interface Server {
  readonly server: string;
  /** PEM, or null. */
  readonly authority: string | null;
}

export function queryHkp(server: Server, lookup: LookupRequest): Promise<LookupResult> {
  const { address, fingerprint } = lookup;
  const search = fingerprint ? `0x${fingerprint.toUpperCase()}` : encodeURIComponent(address);
  const query = `op=get&options=mr&exact=on&search=${search}`;
  return queryKeyServer(`${toHttpOrigin(server.server)}/pks/lookup?${query}`, server, lookup);
}

function queryVks(server: Server, lookup: LookupRequest): Promise<LookupResult> {
  const { address, fingerprint } = lookup;
  const path = fingerprint
    ? `by-fingerprint/${fingerprint.toUpperCase()}`
    : `by-email/${encodeURIComponent(address)}`;
  return queryKeyServer(`${toHttpOrigin(server.server)}/vks/v1/${path}`, server, lookup);
}

async function queryKeyServer(
  url: string,
  { authority }: Server,
  lookup: LookupRequest,
): Promise<LookupResult> {
  const response = await lookup.fetch.exchange({
    method: 'GET',
    url,
    headers: {},
    trust: authority ?? undefined,
    timeoutMs: lookup.timeoutMs,
    bytesMax: RESPONSE_BYTES_MAX,
  });
  if (response.kind !== 'ok') return toFailedLookup(response);
  if (response.status === 404 || response.status === 410) return NOT_FOUND;
  // The server rejects this request, not all of them.
  if (response.status === 400) return { kind: 'refused', reason: 'HTTP status 400' };
  if (response.status !== 200) return httpStatusFailure(response);
  return looksLikeOpenPgp(response.bytes)
    ? openPgpResult(response.bytes)
    : { kind: 'unavailable', reason: NOT_A_KEY, isRequestSpecific: true };
}

/** `hkps` is HTTPS on the default port; `hkp` is HTTP on its own port. */
function toHttpOrigin(server: string): string {
  const url = new URL(server.replace(/^hkps:/, 'https:').replace(/^hkp:/, 'http:'));
  if (server.startsWith('hkp:') && !/:\d+\/?$/.test(server)) url.port = String(HKP_PORT);
  return url.origin;
}

// Keys in the partner's DNSSEC-signed zone: OPENPGPKEY (RFC 7929) and SMIMEA (RFC 8162).
//
// Records that the resolver has not validated are ignored. Only SMIMEA records that hold a complete end-entity
// certificate are usable for encryption (usage 1 or 3, selector 0, matching type 0).

const OPENPGPKEY = 61;
const SMIMEA = 53;
const NAME_OCTETS = 28; // RFC 7929 §3, RFC 8162 §3: a label has at most 63 characters.

/** The DNS name of an address's SMIMEA or OPENPGPKEY records. */
export function daneName(address: string, technology: 'smime' | 'openpgp'): string {
  const { local, domain } = splitAddress(address);
  // The RFCs preserve case, but in practice records are published for lower-case names.
  const name = hash('sha256', local.toLowerCase(), 'buffer').subarray(0, NAME_OCTETS).toString('hex');
  return `${name}.${technology === 'smime' ? '_smimecert' : '_openpgpkey'}.${domain}`;
}

export async function queryDane({ fetch, address, timeoutMs }: LookupRequest): Promise<LookupResult> {
  const lookUp = (type: number, technology: 'smime' | 'openpgp'): Promise<DnsResult> =>
    fetch.lookUpDns({ type, name: daneName(address, technology), timeoutMs });
  const [openPgp, smime] = await Promise.all([lookUp(OPENPGPKEY, 'openpgp'), lookUp(SMIMEA, 'smime')]);
  const records = [openPgp, smime].map(validatedRecords);
  const failure = [openPgp, smime].find((response) => response.kind !== 'ok');
  if (failure && records.every((list) => list.length === 0)) return toFailedLookup(failure);
  const [keys = [], certificates = []] = records;
  return {
    kind: 'success',
    found: { openPgp: keys, certificates: certificates.flatMap((record) => parseSmimeaRecord(record) ?? []) },
    ...(failure && { incompleteReason: failure.detail }),
  };
}

const validatedRecords = (response: DnsResult): readonly Uint8Array[] =>
  response.kind === 'ok' && response.validated ? response.records : [];

function parseSmimeaRecord(record: Uint8Array): Uint8Array | null {
  const [usage, selector, matching] = record;
  return (usage === 1 || usage === 3) && selector === 0 && matching === 0 ? record.subarray(3) : null;
}

// LDAP directories: user certificates (RFC 4523, RFC 2798), and OpenPGP keys as GnuPG and PGP store them.

const ENTRIES_MAX = 10; // Per address. More means that the filter matches everyone.
const CERTIFICATES = ['usercertificate', 'usersmimecertificate'];
/** Active Directory does not support `;binary`, and other servers add it where needed (RFC 4522 §5). */
const ATTRIBUTES = ['userCertificate', 'userSMIMECertificate', 'pgpKey'];
/** Attributes that a directory does not know match nothing. */
const DEFAULT_FILTER = '(|(mail=%a)(proxyAddresses=smtp:%a)(gpgMailbox=%a)(pgpUserID=*<%a>*))';

type Directory = Extract<KeySource, { kind: 'ldap' }>;

/** `password` is the decrypted password of `user`. */
async function queryLdap(
  directory: Directory,
  password: string | null,
  { fetch, address, timeoutMs }: LookupRequest,
): Promise<LookupResult> {
  const { server, startTls, authority, user } = directory;
  const common = {
    server: server.replace(/\/$/, ''),
    startTls,
    trust: authority ?? undefined,
    user: user ? { dn: user.dn, password: password ?? '' } : undefined,
    timeoutMs,
    bytesMax: RESPONSE_BYTES_MAX,
    entriesMax: ENTRIES_MAX + 1,
  } satisfies Partial<DirectorySearch>;
  const base = await resolveSearchBase(directory.base, common, fetch);
  if (typeof base !== 'string') return toFailedLookup(base);
  const filter = (directory.filter || DEFAULT_FILTER).replaceAll('%a', () => escapeFilterValue(address));
  const search = { ...common, base, scope: 'sub', filter, attributes: ATTRIBUTES } as const;
  const response = await fetch.searchDirectory(search);
  if (response.kind !== 'ok') return toFailedLookup(response);
  const values = (names: readonly string[]): Uint8Array[] =>
    response.entries.flatMap(({ attributes }: DirectoryEntry) =>
      names.flatMap((name) => attributes[name] ?? []),
    );
  const found = { certificates: values(CERTIFICATES), openPgp: values(['pgpkey']) };
  const { entries, skippedReferrals: referrals = [] } = response;
  if (entries.length > ENTRIES_MAX)
    return { kind: 'success', found, incompleteReason: `more than ${ENTRIES_MAX} entries match` };
  if (entries.length === 0 && referrals.length > 0) {
    const incompleteReason = `the directory refers to ${referrals.join(', ')}: narrow the base, or use a server that has all entries`;
    return { kind: 'success', found, incompleteReason };
  }
  return { kind: 'success', found };
}

/** Whether the source can look up an OpenPGP key by fingerprint. */
export const isKeyServer = ({ kind }: KeySource): boolean => kind === 'hkp' || kind === 'vks';

export async function querySource(
  source: KeySource,
  keys: Pick<KeysPort, 'openToken'>,
  lookup: LookupRequest,
): Promise<LookupResult> {
  switch (source.kind) {
    case 'wkd':
      return queryWkd(lookup);
    case 'dane':
      return queryDane(lookup);
    case 'hkp':
      return queryHkp(source, lookup);
    case 'vks':
      return queryVks(source, lookup);
    case 'ldap': {
      const token = source.user?.password ?? null;
      const password = token && (await keys.openToken({ purpose: 'server-password', token }));
      return queryLdap(source, password && Buffer.from(password).toString('utf8'), lookup);
    }
  }
}
