/**
 * Records that an operator viewed a secret, searched traces or exported data without changing anything. The event envelope holds the
 * actor and the reason. Stream `disclosure/<procedure>`, with one event per occurrence.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export type Disclosure = Timed<{
  type: 'SecretShown' | 'DataExported' | 'TracesSearched';
  /** The admin API procedure. */
  what: string;
  /** Identifies the item or selection. Never contains the secret. */
  about: string;
}>;

export interface DescribedDisclosure extends Omit<Disclosure, 'at'> {
  /** Set if a repetition need not be recorded, and equal for all pages and refreshes of one search. */
  readonly dedupeKey?: string;
  /** Record it even if an earlier disclosure had the same `dedupeKey`. */
  readonly isNew?: true;
}

export const disclosureStream = (procedure: string): string => `disclosure/${procedure}`;

/** Accepts every command, since it records something that has already happened. */
export const disclosureDecider: Decider<Disclosure, Disclosure, null> = {
  initialState: null,
  decide: (disclosure) => accept(disclosure),
  evolve: () => null,
  schemas: { SecretShown: 1, DataExported: 1, TracesSearched: 1 },
};
