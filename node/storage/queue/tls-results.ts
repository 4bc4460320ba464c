/**
 * How TLS with the mail servers of other domains went, a file for each day (UTC): counted by `send`, read for reports
 * (RFC 8460) and by the page. A storage format: a field is only ever added.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';

const faultSchema = z.object({
  /** As RFC 8460 §4.3 names it. */
  type: z.string(),
  /** Of the mail server; empty: none was reached. */
  host: z.string(),
  address: z.string(),
  /** Our own address. */
  from: z.string().optional(),
  /** As OpenSSL names it, or ours. */
  code: z.string(),
  sessions: z.number(),
});

const policyResultsSchema = z.object({
  type: z.enum(['tlsa', 'sts', 'no-policy-found']),
  /** Where the policy stands: the domain, or for TLSA records the mail server. */
  domain: z.string(),
  /** The policy itself, as reports quote it. */
  lines: z.array(z.string()),
  hosts: z.array(z.string()),
  succeeded: z.number(),
  failed: z.number(),
  faults: z.array(faultSchema),
});

const daySchema = z.record(z.string(), z.array(policyResultsSchema));

export type TlsFaultRow = z.infer<typeof faultSchema>;
export type PolicyResults = z.infer<typeof policyResultsSchema>;
/** By the domain that the mails were for. */
export type DayResults = z.infer<typeof daySchema>;

export const tlsResultsFolder = (layout: Layout): string => join(layout.queueState, 'tls');

/** `2026-12-20`, by UTC. */
export const dayOf = (atMs: number): string => new Date(atMs).toISOString().slice(0, 10);

/** First moment of the day, and of the next one. */
export function boundsOf(day: string): { readonly fromMs: number; readonly toMs: number } {
  const fromMs = Date.parse(`${day}T00:00:00Z`);
  return { fromMs, toMs: fromMs + DAY_MS };
}

export const tlsResultsFile = (layout: Layout, day: string): string =>
  join(tlsResultsFolder(layout), `${day}.json`);

/** Oldest first. */
export function daysWithResults(layout: Layout): string[] {
  try {
    return readdirSync(tlsResultsFolder(layout))
      .flatMap((name) => /^(\d{4}-\d\d-\d\d)\.json$/.exec(name)?.[1] ?? [])
      .sort();
  } catch {
    return [];
  }
}

/** Empty when there is none, or when the file is damaged. */
export function readTlsResults(layout: Layout, day: string): DayResults {
  const text = readIfExists(tlsResultsFile(layout, day));
  if (text === null) return {};
  try {
    return daySchema.parse(JSON.parse(text.toString()));
  } catch {
    return {};
  }
}
