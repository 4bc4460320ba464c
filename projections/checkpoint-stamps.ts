/** Time stamps of the event log: the interval, the latest stamp, and whether any events are not yet covered. */

import {
  STAMPS_STREAM,
  type StampsState,
  stampIntervalSetting,
  stampsDecider,
} from '#domain/admin/audit/checkpoint-stamp.ts';
import { evolve } from './folds.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

interface SavedStamps {
  readonly everyMinutes: number | null;
  readonly stamps: StampsState;
  readonly lastChange: bigint;
}

export class CheckpointStampsProjection implements Projection<SavedStamps> {
  everyMinutes = stampIntervalSetting.initialState;
  stamps = stampsDecider.initialState;
  /** Position of the last event that is not about a stamp itself. */
  #lastChange = 0n;

  apply(event: RecordedEvent): void {
    if (event.stream === STAMPS_STREAM) this.stamps = evolve(stampsDecider, this.stamps, event);
    else this.#lastChange = event.position;
    if (event.stream === stampIntervalSetting.stream)
      this.everyMinutes = evolve(stampIntervalSetting, this.everyMinutes, event);
  }

  get hasUnstamped(): boolean {
    return this.#lastChange > BigInt(this.stamps.last?.position ?? 0);
  }

  save(): SavedStamps {
    return { everyMinutes: this.everyMinutes, stamps: this.stamps, lastChange: this.#lastChange };
  }

  restore({ everyMinutes, stamps, lastChange }: SavedStamps): void {
    this.everyMinutes = everyMinutes;
    this.stamps = stamps;
    this.#lastChange = lastChange;
  }
}
