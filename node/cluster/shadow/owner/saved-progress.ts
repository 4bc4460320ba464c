/**
 * Keeps the progress of a waiting message next to its original, in `spool/kept/<spoolId>.json`, so that a new holder gets
 * the outcome even after a restart or a restore. If the file is lost, the outcome is reconstructed, so it is not synced.
 */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { isDelayNoticeId } from '#node/storage/queue/queue-header.ts';
import { extractOutcomes, progressCount, withoutStateMarkers } from '../protocol/progress.ts';
import { type Progress, progressSchema } from '../protocol/shadow-protocol.ts';

const progressPath = ({ spoolRetained }: Layout, spoolId: string): string =>
  join(spoolRetained, `${spoolId}.json`);

/** Writes only if there is an outcome or a delay notification, and more than `savedCount` to save. Returns the new count. */
export function saveProgress(layout: Layout, current: Progress, savedCount: number): number {
  const progress = withoutStateMarkers(current);
  if (progressCount(progress) === savedCount) return savedCount;
  if (extractOutcomes(progress.left).length === 0 && !progress.left.some(isDelayNoticeId)) return savedCount;
  replaceFile(progressPath(layout, progress.spoolId), JSON.stringify(progress), FILE_MODE);
  return progressCount(progress);
}

export function readSavedProgress(layout: Layout, spoolId: string): Progress | null {
  const text = readTextIfExists(progressPath(layout, spoolId));
  return text === null ? null : (progressSchema.safeParse(parseJsonOrNull(text)).data ?? null);
}

export function removeSavedProgress(layout: Layout, spoolId: string): void {
  rmSync(progressPath(layout, spoolId), { force: true });
}
