/**
 * The lifecycle of an internal mail domain's DKIM keys: they are generated, published in DNS by an administrator, used
 * for signing, and eventually replaced or revoked.
 *
 * Stream `dkim/<domain>`. Keys come in pairs, RSA and Ed25519 (RFC 8463 §5), each with its own selector. The private
 * keys are stored encrypted in their own streams, like all others (key-record.ts).
 */

import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';

export const dkimStream = (domain: string): string => `dkim/${domain}`;

export interface DkimKey {
  readonly algorithm: 'rsa-sha256' | 'ed25519-sha256';
  /** The label under the domain's `_domainkey`. */
  readonly selector: string;
  readonly keyId: string;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Base64Url;
}

export type DkimCommand = Timed<
  | { type: 'CreateDkimKeys'; name: string; keys: readonly DkimKey[] }
  | { type: 'SignWithDkimKeys'; name: string }
  | { type: 'StopDkimSigning' }
  | { type: 'RevokeDkimKeys'; name: string }
>;

export type DkimEvent = Timed<
  | { type: 'DkimKeysMade'; name: string; keys: readonly DkimKey[] }
  /** The keys that were signing until then become `former`. */
  | { type: 'DkimSigningBegun'; name: string }
  | { type: 'DkimSigningStopped' }
  | { type: 'DkimKeysRevoked'; name: string }
>;

export type DkimRefusal = 'unknown' | 'revoked' | 'already-known' | 'malformed' | 'others-wait';

export interface DkimKeySet {
  /** The selector of the first key. */
  readonly name: string;
  readonly keys: readonly DkimKey[];
  /** `new`: not used yet. `former`: messages signed with these keys may still be in transit, so their records stay for a while. */
  readonly status: 'new' | 'signing' | 'former' | 'revoked';
  readonly since: Instant;
}

/** In order of creation. */
export type DomainDkim = readonly DkimKeySet[];

/** RFC 6376 §3.1. Our selectors need only a single label. */
const SELECTOR = /^[a-z0-9](?:[a-z0-9-]{0,40}[a-z0-9])?$/;

export const dkimDecider: Decider<DkimCommand, DkimEvent, DomainDkim, DkimRefusal> = {
  initialState: [],
  schemas: { DkimKeysMade: 1, DkimSigningBegun: 1, DkimSigningStopped: 1, DkimKeysRevoked: 1 },

  decide(command, keySets) {
    const { at } = command;
    if (command.type === 'StopDkimSigning') {
      return keySets.some(({ status }) => status === 'signing')
        ? accept({ type: 'DkimSigningStopped', at })
        : accept();
    }
    if (command.type === 'CreateDkimKeys') return decideCreation(command, keySets);
    const { name } = command;
    const existing = keySets.find((keySet) => keySet.name === name);
    if (!existing) return refuse('unknown');
    if (command.type === 'RevokeDkimKeys') {
      return existing.status === 'revoked' ? accept() : accept({ type: 'DkimKeysRevoked', name, at });
    }
    if (existing.status === 'revoked') return refuse('revoked');
    return existing.status === 'signing' ? accept() : accept({ type: 'DkimSigningBegun', name, at });
  },

  evolve(keySets, event) {
    const { at } = event;
    const retire = (keySet: DkimKeySet): DkimKeySet =>
      keySet.status === 'signing' ? { ...keySet, status: 'former', since: at } : keySet;
    switch (event.type) {
      case 'DkimKeysMade':
        return [...keySets, { name: event.name, keys: event.keys, status: 'new', since: at }];
      case 'DkimSigningBegun':
        return keySets.map((keySet) =>
          keySet.name === event.name ? { ...keySet, status: 'signing', since: at } : retire(keySet),
        );
      case 'DkimSigningStopped':
        return keySets.map(retire);
      case 'DkimKeysRevoked':
        return keySets.map((keySet) =>
          keySet.name === event.name ? { ...keySet, status: 'revoked', since: at } : keySet,
        );
    }
  },
};

function decideCreation(
  command: Extract<DkimCommand, { type: 'CreateDkimKeys' }>,
  keySets: DomainDkim,
): Decision<DkimEvent, DkimRefusal> {
  const { name, at } = command;
  const keys = command.keys.map(({ algorithm, selector, keyId, publicKey }) => ({
    algorithm,
    selector,
    keyId,
    publicKey,
  }));
  if (keys.length === 0 || !keys.every(({ selector }) => SELECTOR.test(selector))) return refuse('malformed');
  if (keySets.some((keySet) => keySet.name === name)) return refuse('already-known');
  // Never reuse a selector, or a signature by the old key would be verified against the new one (RFC 6376 §3.1).
  const used = new Set(keySets.flatMap((keySet) => keySet.keys.map(({ selector }) => selector)));
  if (keys.some(({ selector }) => used.has(selector))) return refuse('already-known');
  if (keySets.some(({ status }) => status === 'new')) return refuse('others-wait');
  return accept({ type: 'DkimKeysMade', name, keys, at });
}
