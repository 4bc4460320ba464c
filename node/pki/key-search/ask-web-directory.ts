/**
 * Web Key Directory: the partner's own web server (draft-koch-openpgp-webkey-service §3.1).
 *
 * First at `openpgpkey.<domain>`; at the domain itself only where that name does not resolve. Most domains have no directory, and
 * their web servers show it in many ways: those count as "no key". A server that is busy, silent or behind a firewall may have one.
 */
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import type { ExchangeRequest, ExchangeResult, FetchFailure } from '#node/platform/fetch/port.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import {
  ANSWER_BYTES_MAX,
  type Asking,
  badStatus,
  failed,
  isWebPage,
  nothing,
  openPgpFile,
  partsOf,
  type SourceAnswer,
} from './answer.ts';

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
