/** Determines the URL, the id and the branding under which the mail add-in is offered at a host name. */

import { createHmac } from 'node:crypto';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { getAddInUrl, isAddInSupported } from '#node/partners/add-in/add-in-url.ts';
import type { AddInSite } from '#node/partners/add-in/port.ts';
import { getDomainBranding } from '#node/partners/page-kit/branding.ts';
import { DEFAULT_BRANDING } from '#node/partners/page-kit/frame.ts';
import type { TokenPorts } from './user-tokens.ts';

type SitePorts = Pick<MailContext, 'models' | 'settings'> & Pick<TokenPorts, 'pdfKeys'>;

/** A request to a mail domain's own host name gets that domain's URL and branding. */
export async function findSite(
  { models, settings, pdfKeys }: SitePorts,
  host: string,
): Promise<AddInSite | null> {
  const commonUrl = getAddInUrl(models, settings);
  if (commonUrl === null || !isAddInSupported(models)) return null;
  const domains = [...models.users.domains()].map(({ domain }) => domain);
  const owner = domains.find((domain) => {
    const url = getAddInUrl(models, settings, domain);
    return url !== null && url !== commonUrl && new URL(url).hostname === host.toLowerCase();
  });
  const base = getAddInUrl(models, settings, owner) ?? commonUrl;
  const { hostname } = new URL(base);
  const domain = domains.find((name) => `.${hostname}`.endsWith(`.${name}`)) ?? null;
  // The common URL belongs to the first organisation, as the gateway's host name does.
  const firstDomain = domains.find(
    (name) => models.users.findOrganisation(`@${name}`) === FIRST_ORGANISATION,
  );
  const brandedDomain = owner ?? domain ?? firstDomain;
  return {
    base,
    id: deriveGuid(await pdfKeys.signInSecret({ purpose: 'add-in' })),
    domain,
    branding: brandedDomain === undefined ? DEFAULT_BRANDING : getDomainBranding(models, brandedDomain, 'en'),
  };
}

/** In the form of a random UUID (RFC 9562 §5.4). */
function deriveGuid(secret: Uint8Array): string {
  const hex = createHmac('sha256', secret).update('installation').digest('hex');
  return hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-4$3-8$4-$5');
}
