/** The authorities that stamp our signatures with the time. */

import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  TIME_STAMP_STREAM,
  type TimeStampEvent,
  type TimeStampServers,
  timeStampDecider,
} from '#domain/pki/certificates/time-stamp-servers.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

export class TimeStampsProjection implements Projection<TimeStampServers> {
  #state = timeStampDecider.zero;

  apply(event: RecordedEvent): void {
    if (event.stream !== TIME_STAMP_STREAM) return;
    this.#state = timeStampDecider.evolve(this.#state, decodeEvent<TimeStampEvent>(timeStampDecider, event));
  }

  get servers(): TimeStampServers['servers'] {
    return this.#state.servers;
  }

  /** Grows with every change. */
  get version(): number {
    return this.#state.version;
  }

  save(): TimeStampServers {
    return this.#state;
  }

  restore(saved: TimeStampServers): void {
    this.#state = saved;
  }
}
