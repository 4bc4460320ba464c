/**
 * Read models that are folded from the first event up to a moment, and on to later ones. Between two pieces of the log the
 * process does its other work.
 *
 * Errors: `MomentError` when the log does not reach that far; EventFormatError when a newer program wrote the log.
 */

import type { StoredEvent } from '#consensus/event-log.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { ReadModels } from '#projections/read-models.ts';
import { SettingStreams } from '#projections/setting-streams.ts';
import type { TextStore } from '#projections/text-store.ts';
import { type Moment, MomentError } from './moment.ts';
import { readUntil } from './read-until.ts';

type ReadableLog = Pick<LedgerPort, 'read' | 'head'>;

/** After each event: how many are folded, and how many there are at most. What it throws ends the fold. */
type Tell = (progress: { readonly done: number; readonly total: number }) => void;

export class LogFold {
  readonly models: ReadModels;
  readonly settings = new SettingStreams();
  /** Of the last event that counts; null before the first. */
  atMs: number | null = null;
  readonly #ledger: ReadableLog;
  readonly #tell: Tell;

  constructor(ledger: ReadableLog, texts?: TextStore, notify: Tell = () => {}) {
    this.#tell = notify;
    this.#ledger = ledger;
    this.models = new ReadModels(texts);
  }

  /** `on` is told each event after the models have it. */
  async goOn(moment: Moment, on?: (event: StoredEvent) => void): Promise<void> {
    const head = (await this.#ledger.head()).position;
    const limit = moment ?? { position: head };
    const end = 'position' in limit ? limit.position : head;
    if (end > head) throw new MomentError(`the log ends at position ${head}`);
    if (end < this.models.position)
      throw new MomentError(`position ${end} is before ${this.models.position}`);
    for await (const event of readUntil(this.#ledger, { ...limit, from: this.models.position + 1n })) {
      this.models.apply(event);
      this.atMs = event.atMs;
      this.settings.apply(event);
      on?.(event);
      this.#tell({ done: Number(event.position), total: Number(end) });
    }
  }
}
