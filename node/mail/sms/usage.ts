/** This gateway's SMS count for the day and its last failure, in a file that survives a restart and from which `web` raises alerts. */

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';

const usageSchema = z.object({
  /** An ISO date, in UTC. */
  day: z.string(),
  sent: z.number(),
  /** Null if the last SMS was accepted. */
  failure: z.object({ atMs: z.number(), detail: z.string() }).nullable(),
});
export type SmsUsage = z.infer<typeof usageSchema>;

type UsageLayout = Pick<Layout, 'smsUsage'>;

/** The count starts again each day. */
export function usageAt(usage: SmsUsage, nowMs: number): SmsUsage {
  const day = new Date(nowMs).toISOString().slice(0, 10);
  return usage.day === day ? usage : { ...usage, day, sent: 0 };
}

/** A missing or unreadable file means that nothing was sent. */
export function readSmsUsage({ smsUsage }: UsageLayout): SmsUsage {
  try {
    return usageSchema.parse(JSON.parse(readFileSync(smsUsage, 'utf8')));
  } catch {
    return { day: '', sent: 0, failure: null };
  }
}

export const writeSmsUsage = ({ smsUsage }: UsageLayout, usage: SmsUsage): void =>
  replaceFile(smsUsage, JSON.stringify(usage), FILE_MODE);
