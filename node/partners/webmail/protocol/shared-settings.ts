/** What the gateways tell their webmail servers beside the mails: how pages look, what is allowed, whom answers are sealed to. */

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
  looks: z.record(z.enum(LANGUAGES), brandingSchema),
  /** Names mailboxes by addresses (HMAC-SHA-256, base64url): whoever has it can find out whether an address has one. */
  nameKey: z.string().regex(/^[\w-]{43}$/),
  /** Raw X25519, base64url: what partners write is sealed to it. */
  spoolKey: z.string().regex(/^[\w-]{43}$/),
  /** Of a password that a partner chooses. */
  charactersMin: z.number().int().min(1).max(100),
  secondFactor: z.enum(['none', 'mail']),
  keepDays: z.number().int().positive(),
  filesMax: z.number().int().positive(),
  attachmentsBytesMax: z.number().int().positive(),
  /** Mail domains of the company: a partner writes to nobody else. */
  domains: z.array(z.string().max(253)),
});

export type SharedSettings = z.infer<typeof sharedSettingsSchema>;
