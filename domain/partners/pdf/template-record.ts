/**
 * A mail domain's branding for PDFs, emails and pages: logo, colour, contact details, URLs and texts per language. The
 * renderers supply the layout, and defaults for empty fields.
 *
 * Stream `pdf-template/<domain>`, or `pdf-template/*` for domains without their own template.
 */

import { z } from 'zod';
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import { customTextSchema } from '#domain/kernel/text/custom-texts.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { contactDetailsSchema } from '../notices/contact-details.ts';
import { webAddressSchema } from './pdf-policy.ts';

/** Applies to domains without their own template. */
export const DEFAULT_TEMPLATE = '*';

export const templateStream = (domain: string): string => `pdf-template/${domain}`;

/** In base64 characters, about 256 KB. The logo is embedded in every PDF. */
const LOGO_CHARS_MAX = 350_000;

const colour = z.string().regex(/^#[0-9a-f]{6}$/, FIELD_MESSAGES.colour);
const siteUrl = webAddressSchema.refine((url) => URL.canParse(url), FIELD_MESSAGES.url);
const textsSchema = z.strictObject({
  coverTitle: customTextSchema.default(''),
  cover: customTextSchema.default(''),
  lastTitle: customTextSchema.default(''),
  last: customTextSchema.default(''),
  replyButton: customTextSchema.default(''),
  /** Shown below the button; also explains how to reply without it. */
  replyHint: customTextSchema.default(''),
  /** Shown on every page: legal notice, address. */
  footer: customTextSchema.default(''),
  /** Shown in the carrier message, before the explanation. */
  mailText: customTextSchema.default(''),
});

export const templateSchema = z.strictObject({
  /** Name of the organisation as partners know it. */
  company: customTextSchema.default(''),
  logo: z
    .strictObject({
      type: z.enum(['image/png', 'image/jpeg']),
      base64: z
        .string()
        .max(LOGO_CHARS_MAX)
        .regex(/^[A-Za-z0-9+/]+={0,2}$/),
    })
    .nullable()
    .default(null),
  /** The colour of headings, rules and the button. */
  accent: colour.nullable().default(null),
  /** A small page that is legible on a phone, or A4 for printing. Null leaves the choice to the renderer. */
  page: z.enum(['phone', 'a4']).nullable().default(null),
  texts: z
    .strictObject({
      en: textsSchema.prefault({}),
      de: textsSchema.prefault({}),
      nl: textsSchema.prefault({}),
      fr: textsSchema.prefault({}),
    })
    .prefault({}),
  contact: contactDetailsSchema.optional(),
  /** The domain's own URL of webmail. If absent or null, the webmail policy's applies. */
  webmailUrl: siteUrl.nullish(),
  /** The domain's own URL of the reply portal. If absent or null, the PDF policy's applies. */
  portalUrl: siteUrl.regex(/^https:/, FIELD_MESSAGES.httpsUrl).nullish(),
});

export type TemplateRecord = z.infer<typeof templateSchema>;

export const EMPTY_TEMPLATE: TemplateRecord = templateSchema.parse({});

/** A footer holds legal details, so one in another language is better than none. */
export const findFooter = ({ texts }: TemplateRecord, language: Language): string =>
  [language, ...LANGUAGES].map((candidate) => texts[candidate].footer).find((footer) => footer !== '') ?? '';

export type TemplateCommand = Timed<
  { type: 'SetPdfTemplate'; domain: string; template: TemplateRecord } | { type: 'RemovePdfTemplate' }
>;
export type TemplateEvent = Timed<
  { type: 'PdfTemplateSet'; domain: string; template: TemplateRecord } | { type: 'PdfTemplateRemoved' }
>;

/** The form in which a template is stored. Older versions can read it unless it uses one of these fields. */
export function omitEmptyFields({ contact, webmailUrl, portalUrl, ...rest }: TemplateRecord): TemplateRecord {
  return {
    ...rest,
    ...(contact && Object.values(contact).some((value) => value !== '') && { contact }),
    ...(webmailUrl && { webmailUrl }),
    ...(portalUrl && { portalUrl }),
  };
}

/** State: the template, null when there is none. */
export const templateDecider: Decider<
  TemplateCommand,
  TemplateEvent,
  TemplateRecord | null,
  'malformed' | 'unknown'
> = {
  initialState: null,
  schemas: { PdfTemplateSet: 2, PdfTemplateRemoved: 1 },
  minSchemaVersion(event) {
    if (event.type !== 'PdfTemplateSet') return 1;
    const { contact, webmailUrl, portalUrl } = event.template;
    return (contact ?? webmailUrl ?? portalUrl) === undefined ? 1 : 2;
  },

  decide(command, current) {
    if (command.type === 'RemovePdfTemplate') {
      return current === null ? refuse('unknown') : accept({ type: 'PdfTemplateRemoved', at: command.at });
    }
    const parsed = templateSchema.safeParse(command.template);
    if (!parsed.success) return refuse('malformed');
    const template = omitEmptyFields(parsed.data);
    if (JSON.stringify(template) === JSON.stringify(current)) return accept();
    return accept({ type: 'PdfTemplateSet', domain: command.domain, template, at: command.at });
  },

  evolve: (_current, event) =>
    event.type === 'PdfTemplateSet' ? templateSchema.parse(event.template) : null,
};
