/**
 * Partners by address: what they announced and what an operator chose for them.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type Partner, type PartnerEvent, partnerDecider, withDomain } from '#domain/pki/partners/partner.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

export class PartnersProjection implements Projection<ReadonlyMap<string, Partner>> {
  readonly #byKey = new Map<string, Partner>();

  apply(event: RecordedEvent): void {
    const key = streamId(event, 'partner');
    if (key === null) return;
    const change = decodeEvent<PartnerEvent>(partnerDecider, event);
    if (change.type === 'PartnerErased') this.#byKey.delete(key);
    else this.#byKey.set(key, partnerDecider.evolve(this.#byKey.get(key) ?? partnerDecider.zero, change));
  }

  save(): ReadonlyMap<string, Partner> {
    return this.#byKey;
  }

  restore(saved: ReadonlyMap<string, Partner>): void {
    refill(this.#byKey, saved);
  }

  /** The state of its stream, also when nothing was recorded yet. */
  ofAddress(address: string): Partner {
    return this.#byKey.get(addressKey(address)) ?? partnerDecider.zero;
  }

  /** With what was chosen for the whole domain. */
  inForce(address: string): Partner {
    return withDomain(this.ofAddress(address), this.ofAddress(address.slice(address.lastIndexOf('@') + 1)));
  }

  all(): Iterable<Partner> {
    return this.#byKey.values();
  }
}
