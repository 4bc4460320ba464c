/**
 * Read models that are folded from the first event up to a moment, and on to later ones. Between two pieces of the log the
 * process does its other work.
 *
 * Errors: `MomentError` when the log does not reach that far; EventFormatError when a newer program wrote the log.
 */
import type { StoredEvent } from '#consensus/event-log.ts';
import type { LedgerPort } from '#node/ledger/port.ts';
import { ReadModels } from '#projections/read-models.ts';
import type { TextStore } from '#projections/text-store.ts';
import { type Moment, MomentError } from './moment.ts';
import { readUntil } from './read-until.ts';

export type ReadableLog = Pick<LedgerPort, 'read' | 'head'>;

export class LogFold {
  readonly models: ReadModels;
  /** Of the last event that counts; null before the first. */
  atMs: number | null = null;
  readonly #ledger: ReadableLog;

  constructor(ledger: ReadableLog, texts?: TextStore) {
    this.#ledger = ledger;
    this.models = new ReadModels(texts);
  }

  /** `on` is told each event after the models have it, and how far the fold goes at most. What it throws ends the fold. */
  async goOn(moment: Moment, on: (event: StoredEvent, end: bigint) => void): Promise<void> {
    const head = (await this.#ledger.head()).position;
    const limit = moment ?? { position: head };
    const end = 'position' in limit ? limit.position : head;
    if (end > head) throw new MomentError(`the log ends at position ${head}`);
    if (end < this.models.position)
      throw new MomentError(`position ${end} is before ${this.models.position}`);
    for await (const event of readUntil(this.#ledger, { ...limit, from: this.models.position + 1n })) {
      this.models.apply(event);
      this.atMs = event.atMs;
      on(event, end);
    }
  }
}
