/** `shadow/counts.json`: counts of message copies for the status page. `peer` rewrites it when they change. */

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';

const countSchema = z.number().int().nonnegative();

const countsSchema = z.object({
  /** Undelivered local messages with and without a copy, named as in the API and the metrics. */
  mirrored: countSchema,
  unmirrored: countSchema,
  /** Copies held for other gateways. */
  held: countSchema,
  /** The same by owner. They wait while their owner is down. */
  heldFor: z.array(z.object({ node: z.string(), messages: countSchema })).default([]),
  /**
   * On the standby of a pair whose voter is silent: what happens to the voter's messages. `due`: they are taken over at
   * `atMs`. `never` and `older-release`: they wait for the voter or for a recovery.
   */
  takeover: z
    .object({
      node: z.string(),
      outlook: z.enum(['due', 'done', 'never', 'older-release']),
      atMs: z.number().nullable(),
    })
    .nullable()
    .default(null),
  /** Messages that the standby has taken over without a majority, and that the voter has not been notified of yet. */
  takenOver: countSchema.default(0),
  /** Messages adopted from failed gateways since `peer` started. */
  adopted: countSchema,
  /** Messages that were delivered twice in the last 24 hours, or may have been, if the other gateway cannot be queried. */
  possibleDoubles: countSchema,
  /** How many of those are `confirmed` by both gateways, and the IDs of up to 500, the confirmed ones first. */
  duplicates: z
    .object({ confirmed: countSchema, ids: z.array(z.string()) })
    .default({ confirmed: 0, ids: [] }),
  /** The spool was taken over while this gateway was offline, and ownership of its messages is not settled yet. */
  returning: z.boolean(),
  /** The gateway accepts no mail and is handing over its messages before it leaves the cluster. */
  leaving: z.boolean().default(false),
  /** Incoming mail is deferred, because a copy is required and no holder is available, or because the gateway was removed. */
  refusing: z.boolean().default(false),
});

export type ShadowCounts = z.infer<typeof countsSchema>;

export function writeCounts(path: string, counts: ShadowCounts): void {
  replaceFile(path, JSON.stringify(counts), FILE_MODE);
}

/** Returns null if no counts have been written yet. */
export function readCounts(path: string): ShadowCounts | null {
  try {
    return countsSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch {
    return null;
  }
}
