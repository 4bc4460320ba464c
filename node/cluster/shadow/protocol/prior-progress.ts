/**
 * `spool/done/<spoolId>.json` tells the pipeline what has already been done for an adopted message.
 *
 * The recipients listed are finished and are dropped before the rules run. The queue entries listed have been sent and
 * are not queued again. The file also has the previous gateway's outcomes. If it is lost, the message is processed for all
 * recipients as if its outcome were unknown. That causes duplicates but no loss, so it is not synced.
 */

import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { extractBouncedAddresses, extractWaitingAddresses } from './progress.ts';

const priorProgressSchema = z.object({
  v: z.literal(1),
  recipients: z.array(z.string()),
  left: z.array(z.string()),
  bounced: z.array(z.string()).default([]),
});

export interface PriorProgress {
  readonly recipients: ReadonlySet<string>;
  /** Ids of the queue entries that have already been sent. */
  readonly sentIds: ReadonlySet<string>;
  /** The addresses that were still pending; empty if unknown. */
  readonly waiting: readonly string[];
  /** Recipients for whom an operator has bounced the message. */
  readonly bounced: ReadonlySet<string>;
}

const progressPath = (layout: Layout, spoolId: string): string => join(layout.spoolDone, `${spoolId}.json`);

export function writePriorProgress(
  layout: Layout,
  { spoolId, recipients, left }: { spoolId: string; recipients: readonly string[]; left: readonly string[] },
  bounced: readonly string[] = [],
): void {
  mkdirSync(layout.spoolDone, { recursive: true, mode: FOLDER_MODE });
  const path = progressPath(layout, spoolId);
  replaceFile(path, JSON.stringify({ v: 1, recipients, left, bounced }), FILE_MODE);
}

/** Returns null if the message was not adopted, or if the file is damaged. */
export function readPriorProgress(layout: Layout, spoolId: string): PriorProgress | null {
  const path = progressPath(layout, spoolId);
  if (!existsSync(path)) return null;
  try {
    const { recipients, left, bounced } = priorProgressSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
    return {
      recipients: new Set(recipients),
      sentIds: new Set(left),
      waiting: extractWaitingAddresses(left),
      bounced: new Set([...bounced, ...extractBouncedAddresses(left)]),
    };
  } catch {
    return null;
  }
}

export function removePriorProgress(layout: Layout, spoolId: string): void {
  const path = progressPath(layout, spoolId);
  if (existsSync(path)) rmSync(path, { force: true }); // It rarely exists, and the check is cheaper.
}
