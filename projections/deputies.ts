/** Delegations by absent user, including expired ones. */

import { addressKey } from '#domain/formats/address/address.ts';
import { type Delegation, type DeputyState, deputyDecider } from '#domain/users/deputy.ts';
import { evolve, TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

interface Row {
  readonly state: DeputyState;
  readonly atMs: number;
}

export class DeputiesProjection extends TableProjection<Row> {
  apply(event: RecordedEvent): void {
    const address = streamId(event, 'deputy');
    if (address === null) return;
    this.rows.set(address, { state: evolve(deputyDecider, this.of(address), event), atMs: event.atMs });
  }

  of(address: string): DeputyState {
    return this.rows.get(addressKey(address))?.state ?? null;
  }

  /** When the delegation was last changed. */
  namedAtMs(address: string): number {
    return this.rows.get(addressKey(address))?.atMs ?? 0;
  }

  *all(): Iterable<Delegation> {
    for (const { state } of this.rows.values()) if (state) yield state;
  }
}
