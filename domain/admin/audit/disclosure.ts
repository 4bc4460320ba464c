/**
 * The record that somebody saw a secret or took data out, where that changes nothing else: who and why stand in the event's
 * envelope. Stream `disclosure/<what>`; each time is an event.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export interface Disclosure {
  readonly type: 'SecretShown' | 'DataExported';
  /** The procedure of the management. */
  readonly what: string;
  /** Which one, or which selection; never the secret. */
  readonly about: string;
  readonly at: Instant;
}

export const disclosureStream = (what: string): string => `disclosure/${what}`;

/** Nothing is decided: it has happened. */
export const disclosureDecider: Decider<Disclosure, Disclosure, null, never> = {
  zero: null,
  decide: (disclosure) => accept(disclosure),
  evolve: () => null,
  schemas: { SecretShown: 1, DataExported: 1 },
};
