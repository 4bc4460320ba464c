/** What an operator says of a device: whose mail it may bring, from where, how much and how long. */
import { z } from 'zod';
import { addressPatternProblems } from '#domain/formats/patterns/address-pattern.ts';

const SENDERS_MAX = 200;
const PEERS_MAX = 100;
const NOTE_CHARS_MAX = 500;

/** As rules have them: `scan@example.org`, `example.org`, `*`. */
const pattern = z
  .string()
  .trim()
  .min(1)
  .max(320)
  // A domain of one word is a name that somebody forgot the rest of.
  .refine(
    (text) => /[@.*/]/.test(text) && addressPatternProblems(text).length === 0,
    'an address, a domain, or * for any',
  );

const range = z.string().regex(/^[0-9a-f.:]{2,45}(\/\d{1,3})?$/i, 'an IP address or a range as 192.0.2.0/24');

export const deviceSettingsSchema = z.strictObject({
  /** Both MAIL FROM and From are among them. */
  senders: z.array(pattern).min(1).max(SENDERS_MAX),
  /** From where it may come; empty: from anywhere. */
  peers: z.array(range).max(PEERS_MAX).default([]),
  /** Its address alone proves it, on listeners that only the inside reaches. */
  byAddress: z.boolean().default(false),
  /** On each gateway; null: as many as it likes. */
  mailsPerHour: z.number().int().min(1).max(1_000_000).nullable().default(null),
  /** Milliseconds since 1970; null: without an end. */
  endsAtMs: z.number().int().positive().nullable().default(null),
  note: z
    .string()
    .trim()
    .max(NOTE_CHARS_MAX)
    .regex(/^[^\p{Cc}\u2028\u2029]*$/u, 'one line of text')
    .default(''),
});

export type DeviceSettings = z.infer<typeof deviceSettingsSchema>;
