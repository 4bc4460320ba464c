/** The external addresses that one history knows for one organisation, with the authors who have used them. All are in lower case. */

import { getDomain } from '#domain/formats/address/address.ts';
import type { LookAlike } from '../questions.ts';
import { DomainSet, hasShortName } from './domain-set.ts';
import { KeystrokeSet } from './keystroke-set.ts';
import { findMisspelledProvider, isProvider } from './mail-providers.ts';

/** Stands for a known address or domain that the recipient resembles. */
export interface Candidate extends LookAlike {
  /** A sender has confirmed the suggested address. */
  readonly isConfirmed?: boolean | undefined;
}

/** What one history says about a recipient. Gateways send this to each other. */
export interface AddressMatch {
  readonly isKnown: boolean;
  /** A sender has confirmed the address, with or without its `+tag`. */
  readonly isConfirmed?: boolean | undefined;
  /** The address is known without its `+tag`. */
  readonly isMailboxKnown?: boolean | undefined;
  readonly isDomainKnown?: boolean | undefined;
  readonly similarAddresses?: readonly Candidate[] | undefined;
  readonly similarDomains?: readonly Candidate[] | undefined;
}

/** Letter pairs that look like one letter, and take two keystrokes. */
const CONFUSED_LETTERS = [
  ['rn', 'm'],
  ['m', 'rn'],
  ['vv', 'w'],
  ['w', 'vv'],
] as const;

/** RFC 5233. */
const withoutTag = (address: string): string => address.replace(/(?<=.)\+[^@]*/, '');

export const withDomain = (address: string, domain: string): string =>
  address.slice(0, address.lastIndexOf('@') + 1) + domain;

function listMisreadings(address: string): string[] {
  return CONFUSED_LETTERS.flatMap(([typed, meant]) =>
    Array.from(
      address.matchAll(new RegExp(typed, 'g')),
      ({ index }) => address.slice(0, index) + meant + address.slice(index + typed.length),
    ),
  );
}

export class KnownAddresses {
  /** Those that a sender has confirmed. They must be added and deleted here as well. */
  readonly confirmed = new Set<string>();
  readonly #authorsByAddress = new Map<string, readonly string[]>();
  /** For each domain, the number of its addresses that each author has used. */
  readonly #usesByDomain = new Map<string, Map<string, number>>();
  readonly #addresses = new KeystrokeSet();
  readonly #domains = new DomainSet();

  /** `author` is empty if unknown. Adding a pair again has no effect. */
  add(address: string, author: string): void {
    const authors = this.#authorsByAddress.get(address) ?? [];
    if (authors.includes(author)) return;
    this.#authorsByAddress.set(address, authors.concat(author));
    this.#addresses.add(address);
    this.#countUse(getDomain(address), author, 1);
  }

  /** The address stays known as long as another author has used it. */
  delete(address: string, author: string): void {
    const authors = this.#authorsByAddress.get(address);
    if (!authors?.includes(author)) return;
    this.#countUse(getDomain(address), author, -1);
    if (authors.length > 1) {
      this.#authorsByAddress.set(address, authors.toSpliced(authors.indexOf(author), 1));
      return;
    }
    this.#authorsByAddress.delete(address);
    this.#addresses.delete(address);
  }

  has(address: string): boolean {
    return this.#authorsByAddress.has(address);
  }

  /** With or without its `+tag`. */
  isConfirmed(address: string): boolean {
    return this.confirmed.has(address) || this.confirmed.has(withoutTag(address));
  }

  /** Treats `address` as unknown. Suggests only what `author` has used. */
  compare(address: string, author: string | null): AddressMatch {
    const mailbox = withoutTag(address);
    const domain = getDomain(address);
    const isDomainKnown = this.#usesByDomain.has(domain);
    const isMailboxKnown = mailbox !== address && this.has(mailbox);
    return {
      isKnown: false,
      isConfirmed: isMailboxKnown && this.confirmed.has(mailbox),
      isMailboxKnown,
      isDomainKnown,
      similarAddresses: this.#listSimilarAddresses(address, author),
      similarDomains: isDomainKnown || isProvider(domain) ? [] : this.#listSimilarDomains(address, author),
    };
  }

  #listSimilarAddresses(address: string, author: string | null): Candidate[] {
    const mailbox = withoutTag(address);
    return [...new Set([address, mailbox])]
      .flatMap((typed) => [...this.#addresses.findNeighbours(typed), ...listMisreadings(typed)])
      .filter((known) => this.has(known) && withoutTag(known) !== mailbox && !this.#corrects(address, known))
      .map((known) =>
        author && this.#authorsByAddress.get(known)!.includes(author) ? this.#suggest(known) : {},
      );
  }

  /** Whether `address` has the provider that `known` misspells. Asking about it would question the correction. */
  #corrects(address: string, known: string): boolean {
    return findMisspelledProvider(getDomain(known)) === getDomain(address) && !this.confirmed.has(known);
  }

  #listSimilarDomains(address: string, author: string | null): Candidate[] {
    return this.#domains
      .findSimilar(getDomain(address))
      .filter((known) => !hasShortName(known))
      .map((known) =>
        author && this.#usesByDomain.get(known)!.has(author) ? this.#suggest(withDomain(address, known)) : {},
      );
  }

  #suggest(suggestion: string): Candidate {
    return { suggestion, isConfirmed: this.confirmed.has(suggestion) };
  }

  #countUse(domain: string, author: string, change: 1 | -1): void {
    const uses = this.#usesByDomain.get(domain) ?? new Map<string, number>();
    if (uses.size === 0) {
      this.#usesByDomain.set(domain, uses);
      this.#domains.add(domain);
    }
    const count = (uses.get(author) ?? 0) + change;
    if (count > 0) uses.set(author, count);
    else uses.delete(author);
    if (uses.size > 0) return;
    this.#usesByDomain.delete(domain);
    this.#domains.delete(domain);
  }
}
