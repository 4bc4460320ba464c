/** Selects the branding and URL of a webmail page from the shared settings. */
import { canonicalDomain, getDomain } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import type { Branding } from '#node/partners/page-kit/branding.ts';
import type { SharedSettings, Site } from './shared-settings.ts';

export interface BrandingRequest {
  readonly language: Language;
  /** The request's Host field. */
  readonly host?: string | undefined;
  /** The mail domain or address of the user that the page is about. It takes precedence over the host. */
  readonly domain?: string | undefined;
}

const urlHostname = (url: string): string | undefined => URL.parse(url)?.hostname;

/** The common host belongs to no site, even if one repeats it. */
function findSiteByHost(
  { url, sites = [] }: Pick<SharedSettings, 'url' | 'sites'>,
  host = '',
): Site | undefined {
  const name = urlHostname(`https://${host}`);
  if (name === undefined || name === urlHostname(url)) return undefined;
  return sites.find((site) => site.url !== undefined && urlHostname(site.url) === name);
}

export function selectBranding(
  shared: Pick<SharedSettings, 'url' | 'looks' | 'sites'>,
  { language, host, domain = '' }: BrandingRequest,
): Branding {
  const name = getDomain(domain).toLowerCase();
  const domainSite = shared.sites?.find(({ domains }) => domains.includes(name));
  const site = domainSite ?? findSiteByHost(shared, host) ?? shared.sites?.[0];
  if (!site) return shared.looks[language];
  const { colour, logo, footers, contact } = site;
  const organisation = site.organisation || (domainSite ? name : (site.domains[0] ?? ''));
  return {
    organisation,
    colour,
    logo,
    footer: footers[language].replaceAll('{company}', () => organisation),
    contact,
  };
}

/** The configured URL with this host name, otherwise the common one. The visitor chooses `host`, so it is never returned. */
export const siteUrlForHost = (
  shared: Pick<SharedSettings, 'url' | 'sites'>,
  host: string | undefined,
): string => findSiteByHost(shared, host)?.url ?? shared.url;

/** The mail domain in a From field or an address, if it is one of ours. */
export function findOwnDomain({ domains }: Pick<SharedSettings, 'domains'>, from = ''): string | undefined {
  const domain = canonicalDomain(getDomain(from).replace(/>\s*$/, ''));
  return domain !== null && domains.includes(domain) ? domain : undefined;
}

/** A mail domain whose own host name this is. */
export const domainForHost = (
  shared: Pick<SharedSettings, 'url' | 'sites'>,
  host: string,
): string | undefined => findSiteByHost(shared, host)?.domains[0];
