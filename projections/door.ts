/** Who may connect and what they may say: connection rules, and limits for all connections. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import { DOOR_STREAM, type Door, type DoorEvent, doorDecider } from '#domain/mail/connection-rules/door.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

export class DoorProjection implements Projection<Door> {
  #state = doorDecider.zero;

  apply(event: RecordedEvent): void {
    if (event.stream !== DOOR_STREAM) return;
    this.#state = doorDecider.evolve(this.#state, decodeEvent<DoorEvent>(doorDecider, event));
  }

  get rules(): Door['rules'] {
    return this.#state.rules;
  }

  get limits(): Door['limits'] {
    return this.#state.limits;
  }

  /** Grows with every change of the rules. */
  get version(): number {
    return this.#state.version;
  }

  save(): Door {
    return this.#state;
  }

  restore(saved: Door): void {
    this.#state = saved;
  }
}
