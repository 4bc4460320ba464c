/**
 * TLS results for other domains' mail servers, in one file per UTC day. `send` counts them, and TLS reports (RFC 8460)
 * and the admin UI read them. A storage format: fields may only be added.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';

const failureSchema = z.object({
  /** The result type of RFC 8460 §4.3. */
  type: z.string(),
  /** The mail server. Empty if none was reached. */
  host: z.string(),
  address: z.string(),
  /** Our own address. */
  from: z.string().optional(),
  /** OpenSSL's error code, or one of ours. */
  code: z.string(),
  sessions: z.number(),
});

const policyResultsSchema = z.object({
  type: z.enum(['tlsa', 'sts', 'no-policy-found']),
  /** The policy domain: the recipient domain, or the mail server for TLSA records. */
  domain: z.string(),
  /** The policy itself, as reports quote it. */
  lines: z.array(z.string()),
  hosts: z.array(z.string()),
  succeeded: z.number(),
  failed: z.number(),
  faults: z.array(failureSchema),
});

const daySchema = z.record(z.string(), z.array(policyResultsSchema));

export type TlsFailureRow = z.infer<typeof failureSchema>;
export type PolicyResults = z.infer<typeof policyResultsSchema>;
/** Keyed by recipient domain. */
export type DayResults = z.infer<typeof daySchema>;

export const tlsResultsFolder = (layout: Layout): string => join(layout.queueState, 'tls');

/** The UTC date, such as `2026-12-20`. */
export const formatUtcDay = (atMs: number): string => new Date(atMs).toISOString().slice(0, 10);

/** The start of the day and of the next. */
export function dayBounds(day: string): { readonly fromMs: number; readonly toMs: number } {
  const fromMs = Date.parse(`${day}T00:00:00Z`);
  return { fromMs, toMs: fromMs + DAY_MS };
}

export const tlsResultsFile = (layout: Layout, day: string): string =>
  join(tlsResultsFolder(layout), `${day}.json`);

/** Oldest first. */
export function listResultDays(layout: Layout): string[] {
  try {
    return readdirSync(tlsResultsFolder(layout))
      .flatMap((name) => /^(\d{4}-\d\d-\d\d)\.json$/.exec(name)?.[1] ?? [])
      .sort();
  } catch {
    return [];
  }
}

/** Empty if the file is missing or damaged. */
export function readTlsResults(layout: Layout, day: string): DayResults {
  return readJsonFile(tlsResultsFile(layout, day), daySchema) ?? {};
}
