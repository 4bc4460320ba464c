/**
 * The replacement for an erased address: a random pseudonym in the event log, and salted digests by which a gateway
 * recognises the address if it appears again.
 */

import { hash } from 'node:crypto';
import { baseMailbox, mentionKey } from './mentions.ts';

export interface Pseudonym {
  readonly pseudonym: string;
  /** Shared by all erasures, so that an address is looked up with one hash. */
  readonly salt: string;
  /** The digest of the address, followed by those of its aliases. */
  readonly digests: readonly string[];
}

/** Data about the address that is newer than `untilMs` is not covered by the erasure. */
export type ErasedAddress = Pseudonym & { readonly untilMs: number };

/** Stands for any erased address where no pseudonym is needed. */
export const ERASED_ADDRESS = 'erased@invalid';

const DIGEST_DIGITS = 32;
const VARIANT_DIGITS = 8;

/** An internal address keeps its domain, which selects the organisation, templates and CA of what remains. */
export const newPseudonym = (randomHex: string, ourDomain: string | null): string =>
  `erased-${randomHex.slice(0, 20)}@${ourDomain ?? 'erased.invalid'}`;

export const isPseudonym = (address: string): boolean =>
  /^erased-[0-9a-f]{20}(?:-[0-9a-f]{8})?@/.test(address);

export const addressDigest = (salt: string, address: string): string =>
  hash('sha256', `${salt} ${mentionKey(address)}`).slice(0, DIGEST_DIGITS);

/** For an erasure that chose no pseudonym. `seed` must be unique to it. */
export function derivePseudonym(address: string, seed: string): Pseudonym {
  const salt = hash('sha256', seed).slice(0, DIGEST_DIGITS);
  return { pseudonym: newPseudonym(salt, null), salt, digests: [addressDigest(salt, address)] };
}

/** Each alias and subaddress has a variant of the pseudonym, because two streams cannot be merged into one. */
export function pseudonymFor({ pseudonym, salt, digests }: Pseudonym, name: string): string {
  const digest = addressDigest(salt, name);
  return digest === digests[0] ? pseudonym : pseudonym.replace('@', `-${digest.slice(0, VARIANT_DIGITS)}@`);
}

/** Finds erasures by address. */
export class PseudonymIndex<Item extends Pseudonym> {
  readonly #salts = new Set<string>();
  readonly #byDigest = new Map<string, Item[]>();

  constructor(items: Iterable<Item>) {
    for (const item of items) {
      this.#salts.add(item.salt);
      for (const digest of item.digests)
        this.#byDigest.set(digest, [...(this.#byDigest.get(digest) ?? []), item]);
    }
  }

  /** The erasures of this address, and of users whose alias it was. */
  findByAddress(address: string): Item[] {
    return [...this.#salts].flatMap((salt) => this.#byDigest.get(addressDigest(salt, address)) ?? []);
  }

  /** Also finds the erasures of the address behind a subaddress or a forwarder's return path. */
  findByAddressOrBase(address: string): Item[] {
    if (this.#salts.size === 0) return [];
    const mailbox = baseMailbox(address);
    return mailbox === address
      ? this.findByAddress(address)
      : [...this.findByAddress(address), ...this.findByAddress(mailbox)];
  }
}
