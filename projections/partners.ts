/** External users by address: their announced capabilities and any profile that an operator chose. */

import { addressKey, domainOf } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type Partner, type PartnerEvent, partnerDecider, withDomain } from '#domain/pki/partners/partner.ts';
import { TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

export class PartnersProjection extends TableProjection<Partner> {
  apply(event: RecordedEvent): void {
    const key = streamId(event, 'partner');
    if (key === null) return;
    const change = decodeEvent<PartnerEvent>(partnerDecider, event);
    if (change.type === 'PartnerErased') this.rows.delete(key);
    else this.rows.set(key, partnerDecider.evolve(this.rows.get(key) ?? partnerDecider.zero, change));
  }

  /** The initial state if nothing has been recorded. */
  ofAddress(address: string): Partner {
    return this.rows.get(addressKey(address)) ?? partnerDecider.zero;
  }

  /** Includes the settings chosen for the whole domain. */
  inForce(address: string): Partner {
    return withDomain(this.ofAddress(address), this.ofAddress(domainOf(address)));
  }

  all(): Iterable<Partner> {
    return this.rows.values();
  }
}
