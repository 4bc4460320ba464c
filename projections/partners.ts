/** External users by address: their announced capabilities and any profile that an operator chose. */

import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  mergeDomainSettings,
  type Partner,
  type PartnerEvent,
  partnerDecider,
} from '#domain/pki/partners/partner.ts';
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
    else this.rows.set(key, partnerDecider.evolve(this.rows.get(key) ?? partnerDecider.initialState, change));
  }

  /** The initial state if nothing has been recorded. */
  get(address: string): Partner {
    return this.rows.get(addressKey(address)) ?? partnerDecider.initialState;
  }

  /** The id of the key that was trusted on first use for this address, or null. */
  pinnedKey(address: string): string | null {
    return this.get(address).pinned?.key ?? null;
  }

  /** Whether this certificate or OpenPGP key was trusted on first use for one of its addresses. */
  hasPinned(key: KnownCertificate | KnownPartnerKey): boolean {
    const id = 'fingerprint' in key ? `openpgp/${key.fingerprint}` : `smime/${key.facts.sha256}`;
    return key.facts.addresses.some((address) => this.pinnedKey(address) === id);
  }

  /** Includes the settings chosen for the whole domain. */
  getEffective(address: string): Partner {
    return mergeDomainSettings(this.get(address), this.get(getDomain(address)));
  }

  all(): Iterable<Partner> {
    return this.rows.values();
  }
}
