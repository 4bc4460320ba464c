/**
 * Folds read models from the first event up to a point in time, and can then advance further. Yields to the event loop
 * between batches.
 *
 * Throws `PointInTimeError` if the log does not reach that far, and `EventFormatError` if a newer version wrote the log.
 */

import type { StoredEvent } from '#consensus/event-log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { ReadModels } from '#projections/read-models.ts';
import { SettingStreams } from '#projections/setting-streams.ts';
import type { TextStore } from '#projections/text-store.ts';
import { type PointInTime, PointInTimeError } from './point-in-time.ts';
import { readUntil } from './read-until.ts';

type ReadableLog = Pick<LedgerPort, 'read' | 'head'>;

/** Called after each event with the number folded and an upper bound on the total. Throwing aborts the fold. */
type ProgressListener = (progress: { readonly done: number; readonly total: number }) => void;

export class LogFold {
  readonly models: ReadModels;
  readonly settings = new SettingStreams();
  /** The time of the last event folded, or null before the first. */
  atMs: number | null = null;
  readonly #ledger: ReadableLog;
  readonly #onProgress: ProgressListener;

  constructor(ledger: ReadableLog, texts?: TextStore, onProgress: ProgressListener = () => {}) {
    this.#onProgress = onProgress;
    this.#ledger = ledger;
    this.models = new ReadModels(texts);
  }

  /** `onEvent` is called for each event after it has been applied to the models. */
  async advanceTo(moment: PointInTime, onEvent?: (event: StoredEvent) => void): Promise<void> {
    const head = (await this.#ledger.head()).position;
    const limit = moment ?? { position: head };
    const end = 'position' in limit ? limit.position : head;
    if (end > head) throw new PointInTimeError(`the log ends at position ${head}`);
    if (end < this.models.position)
      throw new PointInTimeError(`position ${end} is before ${this.models.position}`);
    for await (const event of readUntil(this.#ledger, { ...limit, from: this.models.position + 1n })) {
      this.models.apply(event);
      this.atMs = event.atMs;
      this.settings.apply(event);
      onEvent?.(event);
      this.#onProgress({ done: Number(event.position), total: Number(end) });
    }
  }
}
