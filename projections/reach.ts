/**
 * What operators said of addresses and domains: keys assigned to them, and tags in their addresses.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { type Reach, reachDecider, withoutTag } from '#domain/pki/partners/key-assignments.ts';
import { CategoryProjection } from './folds.ts';

export interface AssignedKey {
  /** `smime/<sha256>` or `openpgp/<fingerprint>`. */
  readonly key: string;
  /** When it was said; 0 for a word about the whole domain, which stands behind any about the address. */
  readonly since: number;
}

const domainOf = (address: string): string => address.slice(address.lastIndexOf('@') + 1);

export class ReachProjection extends CategoryProjection<Reach> {
  constructor() {
    super('reach', reachDecider);
  }

  /** The state of its stream, also when nothing was recorded yet. */
  of(target: string): Reach {
    return this.stateOf(addressKey(target));
  }

  /** Of the address, and of its domain where that is asked for. */
  keysFor(address: string, withDomain: boolean): AssignedKey[] {
    const ofDomain = withDomain ? this.of(domainOf(address)).keys : [];
    return [...this.of(address).keys, ...ofDomain.map(({ key }) => ({ key, since: 0 }))];
  }

  /** The address, and behind it the one without its tag where the domain has tags. */
  namesOf(address: string): string[] {
    const base = withoutTag(address, this.of(domainOf(address)).mark);
    return base === null ? [address] : [address, base];
  }

  /** Addresses and domains that a certificate or key is assigned to. */
  targetsOf(key: string): string[] {
    return [...this.all()]
      .filter(({ keys }) => keys.some((item) => item.key === key))
      .map(({ target }) => target);
  }

  all(): Iterable<Reach> {
    return this.rows.values();
  }
}
