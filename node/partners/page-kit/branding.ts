/** The branding of pages for external users, taken from a mail domain's PDF template. */
import type { Language } from '#domain/kernel/language.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface Branding {
  readonly organisation: string;
  /** `#rrggbb` */
  readonly colour: string;
  readonly logo: { readonly type: string; readonly base64: string } | null;
  readonly footer: string;
}

const DEFAULT_COLOUR = '#1c5d99'; // The built-in template's colour.

export function brandingOfDomain(models: ReadModels, domain: string, language: Language): Branding {
  const organisation = models.people.organisationOf(`@${domain}`);
  const { company, logo, accent, texts } = models.pdf.templateOf(domain, organisation);
  const { footer } = texts[language];
  return { organisation: company || domain, logo, colour: accent ?? DEFAULT_COLOUR, footer };
}
