/** The mail add-in's own host name, which is derived from that of a public site (docs/development/adr/0030-mail-add-in.md). */

const LABEL = 'addin';
const LABEL_CHARS_MAX = 63; // RFC 1035 §2.3.4
const IDN_PREFIX = 'xn--'; // RFC 5890 §2.3.2.1
const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])$/;
const IP_ADDRESS = /^(?:[\d.]+|\[.*\])$/;
const DERIVED_NAME = new RegExp(`^(?:[^.]+-)?${LABEL}\\.`);

/** Clients resolve every name under `localhost` to their own machine (RFC 6761 §6.3). */
export const LOCAL_ADD_IN_HOST = `${LABEL}.localhost`;

/** Whether a host name has the form of a derived one. */
export const mayBeAddInHost = (host: string): boolean => DERIVED_NAME.test(host);

/** In lower case and without a trailing dot. Empty if the URL is invalid. */
export const getUrlHost = (url: string): string => URL.parse(url)?.hostname.replace(/\.$/, '') ?? '';

export const findUrlOfHost = (urls: readonly string[], host: string): string | undefined =>
  urls.find((url) => getUrlHost(url) === host);

/** The site's scheme and port with the add-in's host name. Null if the site has only an IP address. */
export function deriveAddInOrigin(siteUrl: string, mailDomains: readonly string[]): string | null {
  const url = URL.parse(siteUrl);
  const host = url && deriveHost(getUrlHost(siteUrl), mailDomains);
  if (!url || !host) return null;
  url.hostname = host;
  return url.origin;
}

/**
 * A sibling name is covered by the same wildcard certificate and wildcard DNS record as the site. Outside the mail domains,
 * it could belong to somebody else, so the name goes below the site's. It also does if the label cannot take a suffix.
 */
function deriveHost(siteHost: string, mailDomains: readonly string[]): string | null {
  if (LOOPBACK.test(siteHost)) return LOCAL_ADD_IN_HOST;
  if (IP_ADDRESS.test(siteHost)) return null;
  const [first, ...parents] = siteHost.split('.');
  const label = `${first}-${LABEL}`;
  const isInMailDomain = mailDomains.some((domain) => siteHost.endsWith(`.${domain}`));
  const isValidLabel = label.length <= LABEL_CHARS_MAX && !label.startsWith(IDN_PREFIX);
  return isInMailDomain && isValidLabel ? [label, ...parents].join('.') : `${LABEL}.${siteHost}`;
}
