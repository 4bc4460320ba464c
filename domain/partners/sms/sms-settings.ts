/** The SMS provider, and the limits on what is sent through it. */

import { z } from 'zod';
import { defineSetting } from '#domain/kernel/setting.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

const countryCode = z.string().regex(/^[1-9]\d{0,2}$/, FIELD_MESSAGES.callingCode);

/** Templates contain `{number}` (+41791234567) or `{digits}` (41791234567), `{text}` and `{secret}`. */
const providerSchema = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('http'),
    url: z
      .string()
      .max(1000)
      .regex(/^https?:\/\/[^\s/?#@{}]+(?:[/?][^\s#]*)?$/, FIELD_MESSAGES.urlWithoutPassword),
    /** `form` and `json` are POST requests with `body`. */
    request: z.enum(['get', 'form', 'json']).default('get'),
    body: z.string().max(2000).default(''),
    /** Each in the form `Name: value`. */
    headers: z
      .array(z.string().regex(/^[A-Za-z][A-Za-z0-9-]{0,60}: [ -~]{1,500}$/, FIELD_MESSAGES.httpHeader))
      .max(5)
      .default([]),
    /** For HTTP Basic authentication, with the secret as the password. */
    user: z
      .string()
      .regex(/^[^:\p{Cc}]{1,200}$/u, FIELD_MESSAGES.userWithoutColon)
      .nullable()
      .default(null),
    /** A text that every successful response contains, for providers that report errors with status 200. */
    successText: z.string().min(1).max(200).nullable().default(null),
  }),
  z.strictObject({
    kind: z.literal('mail'),
    to: z
      .string()
      .max(200)
      .regex(/^(?:[\w.+-]|\{number\}|\{digits\})+@[A-Za-z0-9][A-Za-z0-9.-]*$/, FIELD_MESSAGES.smsAddress),
    /** The sender address that the provider knows. Bounces go to it. */
    from: z
      .string()
      .max(200)
      .regex(/^[\w.+-]+@[A-Za-z0-9][A-Za-z0-9.-]*$/, FIELD_MESSAGES.address),
    subject: z
      .string()
      .regex(/^\P{Cc}{0,200}$/u, FIELD_MESSAGES.shortLine)
      .default(''),
  }),
]);

export const smsSettingsSchema = z.strictObject({
  /** Null turns SMS off. */
  provider: providerSchema.nullable().default(null),
  /** The country of numbers that are written without a country code; null if they must have one. */
  defaultCountry: countryCode.nullable().default(null),
  /** The only countries to which an SMS is sent; empty for all. */
  countries: z.array(countryCode).max(250).default([]),
  /** The attribute of directories and imported lists that holds the number. */
  directoryAttribute: z.string().trim().min(1).max(100).default('mobile'),
  /** The limits apply to each gateway. */
  perNumberPerHour: z.number().int().min(1).max(100).default(10),
  perDay: z.number().int().min(1).max(1_000_000).default(500),
});

export type SmsSettings = z.infer<typeof smsSettingsSchema>;
export type NumberRules = Pick<SmsSettings, 'defaultCountry' | 'countries'>;
export type SmsProvider = z.infer<typeof providerSchema>;

export interface SmsConfiguration {
  readonly settings: SmsSettings;
  /** The provider's password or API key, as a token that only the `keys` process can decrypt. */
  readonly secret: string | null;
}

export const allowsCountry = ({ countries }: NumberRules, country: string): boolean =>
  countries.length === 0 || countries.includes(country);

function joinTemplates(provider: SmsProvider): string {
  if (provider.kind === 'mail') return [provider.to, provider.subject, '{text}'].join('\n');
  return [provider.url, provider.request === 'get' ? '' : provider.body].join('\n');
}

export const needsSecret = (provider: SmsProvider): boolean =>
  joinTemplates(provider).includes('{secret}') ||
  (provider.kind === 'http' && (provider.user !== null || provider.headers.join().includes('{secret}')));

/** A stored secret is kept only while it goes to the same place, so that it cannot be read by redirecting it. */
export function canKeepSecret(current: SmsProvider | null, next: SmsProvider | null): boolean {
  const providerHost = (provider: SmsProvider | null): string | undefined =>
    provider?.kind === 'mail' ? provider.to.split('@')[1] : provider?.url.match(/^\w+:\/\/[^/?]+/)?.[0];
  return providerHost(current) === providerHost(next);
}

const REQUIRED_PLACEHOLDERS = [/\{(?:number|digits)\}/, /\{text\}/];

const smsConfigurationSchema: z.ZodType<SmsConfiguration> = z.object({
  settings: smsSettingsSchema,
  secret: z.string().nullable(),
});

export const smsSetting = defineSetting({
  name: 'sms',
  stream: 'policy/sms',
  event: 'SmsSettingsSet',
  field: null,
  schema: smsConfigurationSchema,
  initial: { settings: smsSettingsSchema.parse({}), secret: null },
  normalise: ({ settings, secret }) => ({
    settings,
    secret: settings.provider && needsSecret(settings.provider) ? secret : null,
  }),
  validate({ settings: { provider }, secret }) {
    if (provider === null) return null;
    if (!REQUIRED_PLACEHOLDERS.every((placeholder) => placeholder.test(joinTemplates(provider))))
      return 'sms-placeholder-missing';
    return needsSecret(provider) && secret === null ? 'sms-secret-missing' : null;
  },
  restore: (stored) => smsConfigurationSchema.parse(stored),
  admin: { audit: 'own-section' },
});
