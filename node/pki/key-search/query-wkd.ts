/**
 * Looks up an OpenPGP key in a Web Key Directory (draft-koch-openpgp-webkey-service): at `openpgpkey.<domain>`, or at the
 * domain itself if that host does not exist.
 *
 * Most domains have no directory, and their web servers respond in many ways. Further requests tell those from a
 * directory that is down, which is a temporary failure.
 */

import { randomBytes } from 'node:crypto';
import { wkdName } from '#node/formats/crypto/openpgp/wkd-name.ts';
import type { ExchangeRequest, ExchangeResult, FetchFailure, FetchPort } from '#node/platform/fetch/port.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import type { LookupRequest, LookupResult } from './lookup-result.ts';
import {
  httpStatusFailure,
  looksLikeOpenPgp,
  NOT_A_KEY,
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
const COMPARISON_MS = 2000; // Most catch-all sites have no directory, and must not delay a message.
const CA_HINT = 'if a proxy or firewall inspects TLS, put its CA in fetch.tlsCaFile';
/** How web firewalls block a client: AWS WAF also with 202 (challenge) and 405 (CAPTCHA), ModSecurity often with 406. */
const BLOCKED_STATUSES = [202, 403, 405, 406, 418, 451];
/** Proxy authentication required, request timeout, and too many requests. */
const TEMPORARY_STATUSES = [407, 408, 429];

type HttpRequest = (url: string, options?: Partial<ExchangeRequest>) => Promise<ExchangeResult>;
type HttpResponse = Extract<ExchangeResult, { kind: 'ok' }>;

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
  if (response.kind === 'ok' || !isUnresolved(response))
    return detectOutage(await toWkdResult(response, advanced, request), domain, request);
  const direct = `https://${domain}/.well-known/openpgpkey/${file}`;
  const result = await toWkdResult(await request(direct), direct, request);
  // After a DNS failure the first host may exist, so only a key is conclusive.
  const isConclusive =
    response.code !== 'EAI_AGAIN' || (result.kind === 'success' && result.found.openPgp.length > 0);
  return isConclusive ? result : toFailedLookup(response);
}

const isUnresolved = ({ isHostNotFound, code }: FetchFailure): boolean =>
  isHostNotFound || code === 'EUNRESOLVED' || code === 'EAI_AGAIN';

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
  if (BLOCKED_STATUSES.includes(status)) return toBlockedResult(response, url, request);
  const isTemporary = TEMPORARY_STATUSES.includes(status) || status >= 500 || isRedirect(status);
  return isTemporary ? httpStatusFailure(response) : noDirectory(`status ${status}`);
}

/** Many sites deny paths that start with a dot. A firewall that blocks the gateway blocks the home page too. */
async function toBlockedResult(
  response: HttpResponse,
  url: string,
  request: HttpRequest,
): Promise<WkdResult> {
  const { status } = response;
  const home = await request(new URL('/', url).href, { method: 'HEAD' });
  if (home.kind !== 'ok' || home.status !== 200) return httpStatusFailure(response);
  // A directory in object storage responds with 403 for a missing key, but serves its policy file.
  const policy = status === 403 ? await request(new URL('../policy', url).href, { method: 'HEAD' }) : null;
  return policy?.kind === 'ok' && policy.status === 200 ? NOT_FOUND : noDirectory(`status ${status}`);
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
