/** External users by address: their announced capabilities and any profile that an operator chose. */

import { addressKey, domainOf } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type Partner, type PartnerEvent, partnerDecider, withDomain } from '#domain/pki/partners/partner.ts';
import type { KnownCertificate } from './certificates.ts';
import { TableProjection } from './folds.ts';
import type { KnownPartnerKey } from './partner-keys.ts';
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

  /** The id of the key that was trusted on first use for this address, or null. */
  pinnedKey(address: string): string | null {
    return this.ofAddress(address).pinned?.key ?? null;
  }

  /** Whether this certificate or OpenPGP key was trusted on first use for one of its addresses. */
  hasPinned(known: KnownCertificate | KnownPartnerKey): boolean {
    const id = 'fingerprint' in known ? `openpgp/${known.fingerprint}` : `smime/${known.facts.sha256}`;
    return known.facts.addresses.some((address) => this.pinnedKey(address) === id);
  }

  /** Includes the settings chosen for the whole domain. */
  inForce(address: string): Partner {
    return withDomain(this.ofAddress(address), this.ofAddress(domainOf(address)));
  }

  all(): Iterable<Partner> {
    return this.rows.values();
  }
}
