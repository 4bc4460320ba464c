/** Delegations by absent user, including expired ones. */

import { addressKey } from '#domain/formats/address/address.ts';
import { type Delegation, type DelegationState, delegationDecider } from '#domain/users/delegation.ts';
import { evolve, TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

interface Row {
  readonly state: DelegationState;
  readonly atMs: number;
}

export class DelegationsProjection extends TableProjection<Row> {
  apply(event: RecordedEvent): void {
    const address = streamId(event, 'deputy');
    if (address === null) return;
    this.rows.set(address, { state: evolve(delegationDecider, this.get(address), event), atMs: event.atMs });
  }

  get(address: string): DelegationState {
    return this.rows.get(addressKey(address))?.state ?? null;
  }

  /** When the delegation was last changed. */
  changedAtMs(address: string): number {
    return this.rows.get(addressKey(address))?.atMs ?? 0;
  }

  *all(): Iterable<Delegation> {
    for (const { state } of this.rows.values()) if (state) yield state;
  }
}
