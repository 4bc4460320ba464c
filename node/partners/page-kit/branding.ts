/** The branding and URLs that external users see of a mail domain, taken from its template. */

import { getDomain } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import { fillPlaceholders } from '#domain/kernel/text/custom-texts.ts';
import type { ContactDetails } from '#domain/partners/notices/contact-details.ts';
import { findFooter, type TemplateRecord } from '#domain/partners/pdf/template-record.ts';
import { scaleLogoForScreen } from '#node/formats/pdf/image/screen-logo.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface Branding {
  readonly organisation: string;
  /** `#rrggbb` */
  readonly colour: string;
  readonly logo: { readonly type: string; readonly base64: string } | null;
  readonly footer: string;
  readonly contact?: ContactDetails | undefined;
}

type Models = Pick<ReadModels, 'users' | 'pdf'>;

const DEFAULT_COLOUR = '#1c5d99'; // The built-in template's colour.
/** Per-message placeholders are filled only in a PDF's footer, and are blank on web pages. */
const MESSAGE_PLACEHOLDERS = { sender: '', recipient: '', subject: '', date: '', until: '' };

/** Here and below, `domain` may also be an address. */
export function getDomainTemplate({ users, pdf }: Models, domain: string): TemplateRecord {
  const name = getDomain(domain).toLowerCase();
  return pdf.getTemplate(name, users.findOrganisation(`@${name}`));
}

export const withScreenLogo = (template: TemplateRecord): TemplateRecord => ({
  ...template,
  logo: scaleLogoForScreen(template.logo),
});

/** `fallbackName` is used if the template names no organisation. */
export function toBranding(template: TemplateRecord, fallbackName: string, language: Language): Branding {
  const { company, logo, accent, contact } = withScreenLogo(template);
  const organisation = company || fallbackName;
  const footer = fillPlaceholders(findFooter(template, language), {
    ...MESSAGE_PLACEHOLDERS,
    company: organisation,
  });
  return { organisation, colour: accent ?? DEFAULT_COLOUR, logo, footer, ...(contact && { contact }) };
}

export const getDomainBranding = (models: Models, domain: string, language: Language): Branding =>
  toBranding(getDomainTemplate(models, domain), getDomain(domain).toLowerCase(), language);

/** Null while the policy has no URL, which turns webmail off for all domains. */
export const getWebmailUrl = (models: Models & Pick<ReadModels, 'webmail'>, domain: string): string | null =>
  models.webmail.policy.url && (getDomainTemplate(models, domain).webmailUrl ?? models.webmail.policy.url);

/** Null while the policy has no URL, which turns the portal off for all domains. */
export const getPortalUrl = (models: Models, domain: string): string | null =>
  models.pdf.policy.portalUrl && (getDomainTemplate(models, domain).portalUrl ?? models.pdf.policy.portalUrl);
