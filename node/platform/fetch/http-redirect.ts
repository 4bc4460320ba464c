/** Decides whether an HTTP redirect is followed, and which credentials go with it. */
import type { Redirects } from './port.ts';

const REDIRECT_STATUSES = new Set([301, 302, 303, 307, 308]);
const FOUND = 302;
const SEE_OTHER = 303;
const CREDENTIALS = /^(?:authorization|cookie)$/;

export interface Hop {
  readonly url: URL;
  readonly method: string;
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
  /** PEM: a client certificate and its key. */
  readonly identity?: { readonly certificate: string; readonly key: string } | undefined;
}

/**
 * The request that follows a redirect (RFC 9110 §15.4), or null if this response is final. Throws if `redirects`
 * forbids the redirect.
 *
 * Only 303 turns a POST into a GET. After 301 and 302 it stays a POST, as §15.4.2 allows, because an OCSP or timestamp
 * request is useless without its body.
 */
export function followRedirect(
  hop: Hop,
  status: number,
  location: string | undefined,
  redirects: Redirects,
): Hop | null {
  if (redirects === 'none' || location === undefined || !REDIRECT_STATUSES.has(status)) return null;
  // After a POST, these often lead to a sign-in page, whose 200 would not confirm delivery.
  if (redirects.startsWith('moved') && (status === FOUND || status === SEE_OTHER)) return null;
  const url = URL.parse(location, hop.url.href);
  if (url === null || !/^https?:$/.test(url.protocol)) throw new Error('redirect to an invalid address');
  if (redirects !== 'any' && hop.url.protocol === 'https:' && url.protocol === 'http:')
    throw new Error(`redirect from HTTPS to unencrypted ${url.origin}`);
  const isSameServer = url.origin === hop.url.origin || isUpgrade(hop.url, url);
  if (redirects.endsWith('same-origin') && !isSameServer)
    throw new Error(`redirect to another server, ${url.origin}`);
  const becomesGet = status === SEE_OTHER && hop.method !== 'HEAD';
  const isForwarded = (name: string): boolean =>
    (isSameServer || !CREDENTIALS.test(name)) && !(becomesGet && name.startsWith('content-'));
  return {
    url,
    method: becomesGet ? 'GET' : hop.method,
    headers: Object.fromEntries(Object.entries(hop.headers).filter(([name]) => isForwarded(name))),
    body: becomesGet ? undefined : hop.body,
    identity: isSameServer ? hop.identity : undefined,
  };
}

/** From port 80 to port 443 of the same host. */
const isUpgrade = (from: URL, target: URL): boolean =>
  target.protocol === 'https:' && from.hostname === target.hostname && from.port === '' && target.port === '';
