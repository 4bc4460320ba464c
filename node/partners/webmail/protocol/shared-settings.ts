/** The settings that gateways push to their webmail servers: branding, limits and the key that submissions are sealed to. */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';

const brandingSchema = z.strictObject({
  organisation: z.string().max(300),
  colour: z.string().regex(/^#[0-9a-f]{6}$/i),
  logo: z.strictObject({ type: z.string().max(100), base64: z.string().max(1_000_000) }).nullable(),
  footer: z.string().max(10_000),
});

export const sharedSettingsSchema = z.strictObject({
  v: z.literal(1),
  /** Where partners sign in. */
  url: z.string().max(500),
  /** The branding for each language. */
  looks: z.record(z.enum(LANGUAGES), brandingSchema),
  /**
   * The HMAC-SHA-256 key (base64url) that derives mailbox names from addresses. Its holder can test whether an address
   * has a mailbox.
   */
  nameKey: z.string().regex(/^[\w-]{43}$/),
  /** The key that submissions are sealed to; raw X25519, base64url. */
  spoolKey: z.string().regex(/^[\w-]{43}$/),
  /** The minimum length of a chosen password. */
  charactersMin: z.number().int().min(1).max(100),
  secondFactor: z.enum(['none', 'mail']),
  keepDays: z.number().int().positive(),
  filesMax: z.number().int().positive(),
  attachmentsBytesMax: z.number().int().positive(),
  /** The company's mail domains, the only ones that a partner may write to. */
  domains: z.array(z.string().max(253)),
});

export type SharedSettings = z.infer<typeof sharedSettingsSchema>;
