/**
 * What operators do about a divergence: the events that only an older generation has, which a returning gateway brought
 * back (docs/development/adr/0026-offline-operation.md).
 *
 * Stream `divergence/<id>`. The divergence itself is recorded in the cluster's stream.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const DIVERGENCE = 'divergence';

export const divergenceStream = (id: string): string => `${DIVERGENCE}/${id}`;

/** A gateway leaves each generation at most once. */
export const divergenceId = (divergence: { readonly node: string; readonly generation: number }): string =>
  `${divergence.node}-gen${divergence.generation}`;

export type DivergenceEvent = Timed<
  /** Ends a merge. Its erasures have all been applied. */
  | { type: 'DivergenceMerged'; merged: number; unmerged: number }
  /** `isForced`: keys, revocations or erasures were not merged, or that could not be checked. */
  | { type: 'DivergenceDismissed'; isForced: boolean }
>;

export type DivergenceState = 'found' | 'merged' | 'dismissed';

export const divergenceDecider: Decider<DivergenceEvent, DivergenceEvent, DivergenceState> = {
  initialState: 'found',
  schemas: { DivergenceMerged: 1, DivergenceDismissed: 1 },
  decide: (event, state) => (state === 'dismissed' ? accept() : accept(event)),
  evolve: (_, { type }) => (type === 'DivergenceMerged' ? 'merged' : 'dismissed'),
};
