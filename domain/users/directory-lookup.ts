/**
 * A directory that is asked when a mail needs it: about whom, how long an answer counts, and what becomes of a mail while the
 * directory is silent. Pure.
 */
import { z } from 'zod';
import { addressKey } from '#domain/formats/address/address.ts';

const PARTNERS_MAX = 200;

export const directoryLookupSchema = z.strictObject({
  /** Partners whom it knows, besides people of our own mail domains; nobody else is ever asked about. */
  partners: z
    .array(
      z
        .string()
        .trim()
        .max(320)
        .regex(
          /^(?:[^\s@,]+@)?[^\s@,.]+(?:\.[^\s@,.]+)+$/,
          'an address or a domain: jo@example.org, example.org',
        ),
    )
    .max(PARTNERS_MAX)
    .default([]),
  /** An answer counts for so long, also that it knows nobody. */
  answerMinutes: z.number().int().min(1).max(1440).default(15),
  /** While it is silent, what it said last counts for so long. */
  lastKnownHours: z.number().int().min(0).max(720).default(24),
  /** After that, a mail whose rule depends on it waits for so long. */
  waitMinutes: z.number().int().min(0).max(120).default(10),
  /** And is held then, or goes by the strictest of the rules that may be meant. */
  otherwise: z.enum(['hold', 'strictest']).default('hold'),
});

export type DirectoryLookup = z.infer<typeof directoryLookupSchema>;

/** A domain stands for everybody in it, and for nobody in its subdomains. */
export function isPartnerOf({ partners }: DirectoryLookup, address: string): boolean {
  const key = addressKey(address);
  const domain = key.slice(key.lastIndexOf('@') + 1);
  return partners.some((one) => (one.includes('@') ? addressKey(one) === key : one.toLowerCase() === domain));
}
