/** Deputies by whom they stand in for, also those whose time is over. */
import { addressKey } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type DeputyEvent, type DeputyState, type Deputyship, deputyDecider } from '#domain/users/deputy.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

interface Row {
  readonly state: DeputyState;
  readonly atMs: number;
}

export class DeputiesProjection implements Projection<ReadonlyMap<string, Row>> {
  readonly #byAbsent = new Map<string, Row>();

  apply(event: RecordedEvent): void {
    const address = streamId(event, 'deputy');
    if (address === null) return;
    const change = decodeEvent<DeputyEvent>(deputyDecider, event);
    this.#byAbsent.set(address, { state: deputyDecider.evolve(this.of(address), change), atMs: event.atMs });
  }

  save(): ReadonlyMap<string, Row> {
    return this.#byAbsent;
  }

  restore(saved: ReadonlyMap<string, Row>): void {
    refill(this.#byAbsent, saved);
  }

  of(address: string): DeputyState {
    return this.#byAbsent.get(addressKey(address))?.state ?? null;
  }

  /** When an operator said what `of` gives. */
  namedAtMs(address: string): number {
    return this.#byAbsent.get(addressKey(address))?.atMs ?? 0;
  }

  *all(): Iterable<Deputyship> {
    for (const { state } of this.#byAbsent.values()) if (state) yield state;
  }
}
