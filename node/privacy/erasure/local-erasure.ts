/**
 * Removes erased addresses from this gateway's files, including its copies of history. Every gateway does this for
 * itself, from the digests in the event log, so one that was down catches up. `web/erased.json` records the progress;
 * without it, every erasure is applied again.
 */

import { hash } from 'node:crypto';
import { z } from 'zod';
import type { Lock } from '#domain/kernel/lock.ts';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ErasedAddress } from '#domain/users/erasure/pseudonym.ts';
import { createRecordScrubber, type RecordScrubber } from '#domain/users/erasure/scrub-record.ts';
import type { RecordReader } from '#node/history/decisions/record-reader.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { listRecordFiles } from '#node/storage/decisions/record-file.ts';
import { listCopyLayouts, listDecisionFolders } from '#node/storage/history/copy-layout.ts';
import { scrubQueueJournal } from '#node/storage/queue/scrub-journal.ts';
import { scrubJournals } from '#node/storage/trace/scrub-journals.ts';
import type { ReadModels } from '#projections/read-models.ts';

const progressSchema = z.object({
  /** The pseudonyms of the erasures that have been applied. */
  done: z.array(z.string()),
  /** Release 0.3.0 drops this, and does not erase from copies of decision records. */
  includesCopies: z.boolean().default(false),
  /** How far each trace journal has been searched. */
  offsets: z.record(z.string(), z.number()),
});

const SAVE_EVERY_MS = HOUR_MS;

export interface ScrubbableStore {
  scrub(scrubber: RecordScrubber): void;
}

interface LocalErasureDeps {
  readonly layout: Layout;
  readonly models: Pick<ReadModels, 'erasures'>;
  readonly traces: Pick<LocalTraces, 'scrub'>;
  readonly reader: Pick<RecordReader, 'run'>;
  readonly alertMonitor: ScrubbableStore;
  /** The journals of interrupted imports. */
  readonly imports: ScrubbableStore;
  /** Shared with retention, which edits the same files. */
  readonly removalLock: Lock;
}

/** Applies the completed erasures, and the one in progress that has this pseudonym. */
export type EraseLocally = (pseudonym?: string) => Promise<void>;

export interface LocalErasure {
  readonly erase: EraseLocally;
  /** Equal on gateways that have applied the same erasures. Null while one is being applied. */
  readonly applied: () => string | null;
}

export function createLocalErasure(deps: LocalErasureDeps): LocalErasure {
  const eraser = new LocalEraser(deps);
  return {
    erase: (pseudonym) => deps.removalLock.run(() => eraser.applyErasures(pseudonym)),
    applied: () => eraser.appliedDigest,
  };
}

type Progress = Omit<z.infer<typeof progressSchema>, 'includesCopies'>;

class LocalEraser {
  readonly #deps: LocalErasureDeps;
  #progress: Progress;
  #savedAtMs: number;
  #hasSavedIncludesCopies: boolean;
  #isIndexStale = false;
  #appliedDigest: string | null = null;

  constructor(deps: LocalErasureDeps) {
    const { layout } = deps;
    const saved = readJsonFile(layout.erasureProgress, progressSchema);
    const wasDowngraded = saved?.includesCopies === false && listCopyLayouts(layout).length > 0;
    this.#deps = deps;
    this.#progress = saved && !wasDowngraded ? saved : { done: [], offsets: {} };
    this.#savedAtMs = performance.now();
    this.#hasSavedIncludesCopies = saved?.includesCopies === true;
  }

  get appliedDigest(): string | null {
    return this.#appliedDigest;
  }

  async applyErasures(pseudonym?: string): Promise<void> {
    this.#forgetUnknownErasures();
    const erasures = this.#deps.models.erasures
      .all()
      .flatMap(({ erased, inProgress }) =>
        erased && (!inProgress || erased.pseudonym === pseudonym) ? [erased] : [],
      );
    const unapplied = erasures.filter((erased) => !this.#progress.done.includes(erased.pseudonym));
    if (unapplied.length > 0) this.#appliedDigest = null;
    if (erasures.length > 0) await this.#scrubFiles(erasures, unapplied);
    this.#appliedDigest = hash('sha256', [...new Set(this.#progress.done)].sort().join());
  }

  /**
   * Forgets the erasures of a log that this data folder had earlier. A merge of diverged events repeats them under the
   * same pseudonym, and by then this gateway has copied history from others that never applied them.
   */
  #forgetUnknownErasures(): void {
    const known = new Set(this.#deps.models.erasures.all().flatMap(({ erased }) => erased?.pseudonym ?? []));
    const done = this.#progress.done.filter((pseudonym) => known.has(pseudonym));
    if (done.length < this.#progress.done.length) this.#save({ ...this.#progress, done });
  }

  async #scrubFiles(erasures: readonly ErasedAddress[], unapplied: readonly ErasedAddress[]): Promise<void> {
    const { layout, traces } = this.#deps;
    const scrub = createRecordScrubber(erasures);
    const hasUnapplied = unapplied.length > 0;
    // New lines are searched too, because another gateway may send old ones late.
    const { offsets, isChanged } = await scrubJournals(
      layout,
      hasUnapplied ? {} : this.#progress.offsets,
      scrub,
    );
    this.#isIndexStale ||= isChanged || hasUnapplied;
    if (this.#isIndexStale) await traces.scrub(scrub);
    this.#isIndexStale = false;
    if (hasUnapplied) await this.#scrubOtherStores(unapplied, scrub);
    this.#progress = {
      done: [...this.#progress.done, ...unapplied.map((erased) => erased.pseudonym)],
      offsets,
    };
    const isSaveDue = performance.now() - this.#savedAtMs >= SAVE_EVERY_MS;
    if (hasUnapplied || !this.#hasSavedIncludesCopies || isSaveDue) this.#save(this.#progress);
  }

  /** Unlike the traces, these are scrubbed only once for each erasure. */
  async #scrubOtherStores(unapplied: readonly ErasedAddress[], scrub: RecordScrubber): Promise<void> {
    const { layout, reader, alertMonitor, imports } = this.#deps;
    const untilMs = Math.max(...unapplied.map((erased) => erased.untilMs));
    for (const file of listDecisionFolders(layout).flatMap(listRecordFiles))
      if (file.startMs <= untilMs + MINUTE_MS) await reader.run('erase', { file, erased: unapplied });
    await scrubQueueJournal(layout, scrub);
    alertMonitor.scrub(scrub);
    imports.scrub(scrub);
  }

  #save(progress: Progress): void {
    writeDurable(this.#deps.layout.erasureProgress, JSON.stringify({ ...progress, includesCopies: true }));
    this.#progress = progress;
    this.#savedAtMs = performance.now();
    this.#hasSavedIncludesCopies = true;
  }
}
