/** Remembers how to undo the settings change in progress, so that a gateway that is killed during it can still roll it back. */
import { rmSync } from 'node:fs';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { Rollback } from './supervisor-client.ts';

const recordSchema = z.object({
  path: z.string(),
  text: z.string().nullable(),
  /** The `fileVersion` of the new settings. */
  version: z.string().optional(),
});

/** A full disk must not prevent a change, which may be what frees it. */
export function savePendingRollback(
  { layout, log }: Pick<ProcessContext, 'layout' | 'log'>,
  rollback: Rollback,
  version: string | undefined,
): void {
  try {
    // Follow no link, because `web` can write to this folder.
    const options = { sync: 'fsync', exclusive: true } as const;
    replaceFile(layout.pendingRollback, JSON.stringify({ ...rollback, version }), FILE_MODE, options);
  } catch (error) {
    log.warn({ error: (error as Error).message }, 'cannot record the previous settings');
  }
}

export const clearPendingRollback = (layout: Layout): void => rmSync(layout.pendingRollback, { force: true });

/** The rollback of an interrupted change. Null if there was none, or if `sealgate.yaml` has been edited since. */
export function findPendingRollback({ layout, settings }: ProcessContext): Rollback | null {
  const record = readJsonFile(layout.pendingRollback, recordSchema);
  if (record !== null && record.version === settings.fileVersion)
    return { path: record.path, text: record.text };
  clearPendingRollback(layout);
  return null;
}
