/** One question to one source, by its protocol. Never rejects for the network's sake. */

import { createHash } from 'node:crypto';
import type { KeySource } from '#domain/pki/partners/key-search.ts';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { baseOf } from '#node/platform/fetch/directory-base.ts';
import { filterText } from '#node/platform/fetch/filter-text.ts';
import type {
  DirectoryEntry,
  DirectorySearch,
  DnsResult,
  ExchangeRequest,
  ExchangeResult,
  FetchFailure,
} from '#node/platform/fetch/port.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import type { Asking, SourceAnswer } from './lookup-result.ts';
import {
  ANSWER_BYTES_MAX,
  badStatus,
  failed,
  isWebPage,
  nothing,
  openPgpFile,
  partsOf,
} from './lookup-result.ts';

/** No HTTPS service for this name: a closed port, no TLS, or the certificate of a parked site. */
const NO_SERVICE = /ECONNREFUSED|EPROTO|ERR_SSL_|CERT_ALTNAME_INVALID|DEPTH_ZERO_SELF_SIGNED/;
/** The server sent no CA certificate, as carelessly configured web servers do. */
const NO_CHAIN = 'UNABLE_TO_VERIFY_LEAF_SIGNATURE';
const NAME_THE_CA = 'if a proxy or firewall inspects TLS, put its CA in fetch.tlsCaFile';
/** How web firewalls block a client: AWS WAF also with 202 (challenge) and 405 (CAPTCHA), ModSecurity often with 406. */
const BLOCKED = [202, 403, 405, 406, 418, 451];

type Request = (url: string, options?: Partial<ExchangeRequest>) => Promise<ExchangeResult>;

export async function askWebDirectory({ fetch, address, timeoutMs }: Asking): Promise<SourceAnswer> {
  const { local, domain } = partsOf(address);
  if (domain.startsWith('[')) return nothing; // An address literal.
  const file = `hu/${wkdName(local)}?l=${encodeURIComponent(local)}`;
  const request: Request = (url, options) =>
    fetch.exchange({ method: 'GET', url, headers: {}, timeoutMs, bytesMax: ANSWER_BYTES_MAX, ...options });
  const advanced = `https://openpgpkey.${domain}/.well-known/openpgpkey/${domain}/${file}`;
  const end = await request(advanced);
  if (end.kind === 'ok' || !(end.isNoName || end.code === 'EUNRESOLVED' || end.code === 'EAI_AGAIN'))
    return answerOf(end, advanced, request);
  const direct = `https://${domain}/.well-known/openpgpkey/${file}`;
  const answer = await answerOf(await request(direct), direct, request);
  // After a DNS failure the first host may exist, so only a key settles the matter.
  const isSettled =
    end.code !== 'EAI_AGAIN' || (answer.kind === 'answered' && answer.found.openPgp.length > 0);
  return isSettled ? answer : failed(end);
}

const noDirectory = (why: string): SourceAnswer & { kind: 'answered' } => ({
  kind: 'answered',
  found: { certificates: [], openPgp: [] },
  note: `no Web Key Directory: ${why}`,
});

async function answerOf(end: ExchangeResult, url: string, request: Request): Promise<SourceAnswer> {
  if (end.kind !== 'ok') return answerToFailure(end, url, request);
  const { status, bytes } = end;
  if (status === 200) return isWebPage(bytes) ? noDirectory('a web page') : openPgpFile(bytes);
  if (BLOCKED.includes(status)) {
    // Many sites deny paths that start with a dot. A firewall that blocks the gateway blocks the home page too.
    const home = await request(new URL('/', url).href, { method: 'HEAD' });
    return home.kind === 'ok' && home.status === 200 ? noDirectory(`status ${status}`) : badStatus(end);
  }
  return status === 408 || status === 429 || status >= 500 || isRedirect(status) ? badStatus(end) : nothing;
}

async function answerToFailure(end: FetchFailure, url: string, request: Request): Promise<SourceAnswer> {
  if (end.isNoName) return nothing;
  if (end.kind === 'timeout') return failed(end);
  if (end.kind === 'too-large') return noDirectory(end.detail);
  // Did the named host fail, or one that it redirects to?
  const first = await request(url, { redirects: 'none' });
  if (first.kind === 'ok') {
    const target = URL.parse(first.headers.location?.[0] ?? '', url);
    const isCatchAll = isRedirect(first.status) && target?.pathname === '/';
    return isCatchAll ? noDirectory('a redirect to a home page') : failed(end);
  }
  const { kind, code = '', detail, isProxied } = first;
  // On the host that exists only for the directory, an expired certificate is an outage.
  const isNeglected = code === 'CERT_HAS_EXPIRED' && !url.startsWith('https://openpgpkey.');
  if (kind === 'refused' || isNeglected || NO_SERVICE.test(code) || (code === NO_CHAIN && !isProxied))
    return { ...noDirectory(detail), isUnreachable: true };
  // Behind TLS inspection every directory has a certificate from an unknown CA.
  return failed(isUnknownCa(code) ? { ...first, detail: `${detail}; ${NAME_THE_CA}` } : end);
}

const isRedirect = (status: number): boolean => status >= 300 && status < 400;

// Servers of OpenPGP keys: HKP (draft-ietf-openpgp-hkp) and the verifying ones as keys.openpgp.org (VKS).

const HKP_PORT = 11_371;

interface Server {
  readonly server: string;
  /** PEM, or null. */
  readonly authority: string | null;
}

export function askHkp(server: Server, asking: Asking): Promise<SourceAnswer> {
  const { address, fingerprint } = asking;
  const search = fingerprint ? `0x${fingerprint.toUpperCase()}` : encodeURIComponent(address);
  const query = `op=get&options=mr&exact=on&search=${search}`;
  return ask(`${webAddress(server.server)}/pks/lookup?${query}`, server, asking);
}

function askVerifyingServer(server: Server, asking: Asking): Promise<SourceAnswer> {
  const { address, fingerprint } = asking;
  const path = fingerprint
    ? `by-fingerprint/${fingerprint.toUpperCase()}`
    : `by-email/${encodeURIComponent(address)}`;
  return ask(`${webAddress(server.server)}/vks/v1/${path}`, server, asking);
}

async function ask(url: string, { authority }: Server, asking: Asking): Promise<SourceAnswer> {
  const end = await asking.fetch.exchange({
    method: 'GET',
    url,
    headers: {},
    trust: authority ?? undefined,
    timeoutMs: asking.timeoutMs,
    bytesMax: ANSWER_BYTES_MAX,
  });
  if (end.kind !== 'ok') return failed(end);
  if (end.status === 404 || end.status === 410) return nothing;
  // The server rejects this request, not all of them.
  if (end.status === 400) return { kind: 'refused', why: 'HTTP status 400' };
  if (end.status !== 200) return badStatus(end);
  return isWebPage(end.bytes)
    ? { kind: 'silent', why: 'it answers with a web page' }
    : openPgpFile(end.bytes);
}

/** `hkps` is HTTPS on its usual port, `hkp` HTTP on a port of its own. */
function webAddress(server: string): string {
  const url = new URL(server.replace(/^hkps:/, 'https:').replace(/^hkp:/, 'http:'));
  if (server.startsWith('hkp:') && !/:\d+\/?$/.test(server)) url.port = String(HKP_PORT);
  return url.origin;
}

// Keys in the partner's zone of DNS, by DNSSEC: OPENPGPKEY (RFC 7929) and SMIMEA (RFC 8162).
//
// What the resolver has not validated does not count. Of SMIMEA only records that hold a whole certificate of a person
// help to encrypt (usages 1 and 3, selector 0, matching type 0).

const OPENPGPKEY = 61;
const SMIMEA = 53;
const NAME_OCTETS = 28; // RFC 7929 §3, RFC 8162 §3: a label has 63 letters at most.

async function askDnsKeys({ fetch, address, timeoutMs }: Asking): Promise<SourceAnswer> {
  const { local, domain } = partsOf(address);
  // The standard leaves upper case as it is; whoever publishes names people in lower case.
  const name = createHash('sha256')
    .update(local.toLowerCase())
    .digest()
    .subarray(0, NAME_OCTETS)
    .toString('hex');
  const ask = (type: number, label: string): Promise<DnsResult> =>
    fetch.askDns({ type, name: `${name}.${label}.${domain}`, timeoutMs });
  const [openPgp, smime] = await Promise.all([ask(OPENPGPKEY, '_openpgpkey'), ask(SMIMEA, '_smimecert')]);
  const records = [openPgp, smime].map(validated);
  const failure = [openPgp, smime].find((end) => end.kind !== 'ok');
  if (failure && records.every((some) => some.length === 0)) return failed(failure);
  const [keys = [], certificates = []] = records;
  return {
    kind: 'answered',
    found: { openPgp: keys, certificates: certificates.flatMap((record) => certificateOf(record) ?? []) },
    ...(failure && { incomplete: failure.detail }),
  };
}

const validated = (end: DnsResult): readonly Uint8Array[] =>
  end.kind === 'ok' && end.validated ? end.records : [];

function certificateOf(record: Uint8Array): Uint8Array | null {
  const [usage, selector, matching] = record;
  return (usage === 1 || usage === 3) && selector === 0 && matching === 0 ? record.subarray(3) : null;
}

// A directory with LDAP: certificates of people (RFC 4523, RFC 2798), and OpenPGP keys as GnuPG and PGP keep them there.

const ENTRIES_MAX = 10; // Of one address; who has more is a search for everybody.
const CERTIFICATES = ['usercertificate', 'usersmimecertificate'];
/** Active Directory knows no `;binary`; others send it where it belongs (RFC 4522 §5). */
const ATTRIBUTES = ['userCertificate', 'userSMIMECertificate', 'pgpKey'];
/** Attributes that a directory does not know match nothing. */
const USUAL_FILTER = '(|(mail=%a)(proxyAddresses=smtp:%a)(gpgMailbox=%a)(pgpUserID=*<%a>*))';

type Directory = Extract<KeySource, { kind: 'ldap' }>;

/** `password`: of `user`, in clear. */
async function askDirectory(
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

/** Whether it can be asked for an OpenPGP key by fingerprint. */
export const isKeyServer = ({ kind }: KeySource): boolean => kind === 'hkp' || kind === 'vks';

export async function askSource(
  source: KeySource,
  keys: Pick<KeysPort, 'openToken'>,
  asking: Asking,
): Promise<SourceAnswer> {
  switch (source.kind) {
    case 'wkd':
      return askWebDirectory(asking);
    case 'dane':
      return askDnsKeys(asking);
    case 'hkp':
      return askHkp(source, asking);
    case 'vks':
      return askVerifyingServer(source, asking);
    case 'ldap': {
      const token = source.user?.password ?? null;
      const password = token && (await keys.openToken({ purpose: 'server-password', token }));
      return askDirectory(source, password && Buffer.from(password).toString('utf8'), asking);
    }
  }
}
