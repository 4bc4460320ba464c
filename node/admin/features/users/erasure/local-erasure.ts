/**
 * Removes erased addresses from this gateway's own files. Every gateway does this for itself, from the digests in the
 * event log, so one that was down catches up. `web/erased.json` records the progress; without it, every erasure is applied again.
 */

import { join } from 'node:path';
import { z } from 'zod';
import type { Lock } from '#domain/kernel/lock.ts';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { createRecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import type { LocalTraces } from '#node/admin/features/mail/messages/local-traces.ts';
import type { AlertMonitor } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { deleteImportsWithErasedData } from '#node/admin/features/pki/imports/import-journal.ts';
import type { RecordReader } from '#node/admin/features/policy/records/record-reader.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { listRecordFiles } from '#node/storage/decisions/record-file.ts';
import { scrubQueueJournal } from '#node/storage/queue/scrub-journal.ts';
import { scrubJournals } from '#node/storage/trace/scrub-journals.ts';

const progressSchema = z.object({
  /** The pseudonyms of the erasures that have been applied. */
  done: z.array(z.string()),
  /** How far each trace journal has been searched. */
  offsets: z.record(z.string(), z.number()),
});

const SAVE_EVERY_MS = HOUR_MS;

interface LocalErasureDeps extends Pick<ServiceDeps, 'layout' | 'models'> {
  readonly traces: Pick<LocalTraces, 'scrub'>;
  readonly reader: Pick<RecordReader, 'run'>;
  readonly alertMonitor: Pick<AlertMonitor, 'scrub'>;
  /** Shared with retention, which edits the same files. */
  readonly removalLock: Lock;
}

/** Applies the completed erasures, and the one in progress that has this pseudonym. */
export type EraseLocally = (pseudonym?: string) => Promise<void>;

export function createLocalErasure({
  layout,
  models,
  traces,
  reader,
  alertMonitor,
  removalLock,
}: LocalErasureDeps): EraseLocally {
  const path = layout.erasureProgress;
  let progress = readJsonFile(path, progressSchema) ?? { done: [], offsets: {} };
  let savedAtMs = performance.now();
  let isIndexStale = false;

  async function applyErasures(pseudonym?: string): Promise<void> {
    const erasures = models.erasures
      .all()
      .flatMap(({ erased, inProgress }) =>
        erased && (!inProgress || erased.pseudonym === pseudonym) ? [erased] : [],
      );
    if (erasures.length === 0) return;
    const unapplied = erasures.filter((erased) => !progress.done.includes(erased.pseudonym));
    const scrub = createRecordScrubber(erasures);
    // New lines are searched too, because another gateway may send old ones late.
    const { offsets, isChanged } = await scrubJournals(
      layout,
      unapplied.length > 0 ? {} : progress.offsets,
      scrub,
    );
    isIndexStale ||= isChanged || unapplied.length > 0;
    if (isIndexStale) await traces.scrub(scrub);
    isIndexStale = false;
    if (unapplied.length > 0) {
      const untilMs = Math.max(...unapplied.map((erased) => erased.untilMs));
      for (const file of listRecordFiles(layout.decisions))
        if (file.startMs <= untilMs + MINUTE_MS) await reader.run('erase', { file, erased: unapplied });
      await scrubQueueJournal(layout, scrub);
      alertMonitor.scrub(scrub);
      deleteImportsWithErasedData(join(layout.web, 'imports'), scrub);
    }
    progress = { done: [...progress.done, ...unapplied.map((erased) => erased.pseudonym)], offsets };
    if (unapplied.length === 0 && performance.now() - savedAtMs < SAVE_EVERY_MS) return;
    writeDurable(path, JSON.stringify(progress));
    savedAtMs = performance.now();
  }

  return (pseudonym) => removalLock.run(() => applyErasures(pseudonym));
}
