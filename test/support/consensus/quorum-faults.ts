/** The faults between a gateway and the fake quorum, decided for each request and each watch response. */
import type { WatchChange } from '#consensus/key-value-quorum.ts';
import type { Revision } from './fake-store.ts';

export type RequestKind = 'read' | 'write';

/**
 * `lost`: definitely not executed, and reported as such. `unclear-undone`, `unclear-done`: no response. `unclear-late`:
 * no response, and executed `delayMs` after the caller has given up.
 */
export type Fate = 'ok' | 'lost' | 'unclear-undone' | 'unclear-done' | 'unclear-late';

export interface QuorumFaults {
  /** Milliseconds on the given clock until the request reaches the store, and again until its response returns. */
  latencyMs(): number;
  fate(kind: RequestKind): Fate;
  /** How much later a late request arrives. */
  lateMs(): number;
  /** The responses that a watcher gets for one revision: normally just that one, but none, repeated or older ones on a fault. */
  deliver(revision: Revision, history: readonly Revision[]): readonly (readonly WatchChange[])[];
  /** True: the watch breaks before this revision is delivered. */
  breakWatch(): boolean;
}

export const NO_FAULTS: QuorumFaults = {
  latencyMs: () => 0,
  fate: () => 'ok',
  lateMs: () => 0,
  deliver: ({ changes }) => [changes],
  breakWatch: () => false,
};

export interface FaultRates {
  readonly latencyMsMax: number;
  readonly lost: number;
  readonly unclear: number;
  readonly watchLost: number;
  readonly watchRepeated: number;
  readonly watchOld: number;
  readonly watchShuffled: number;
  readonly watchBroken: number;
}

/** Random faults; `random` in [0, 1) makes them repeatable. */
export function randomFaults(rates: FaultRates, random: () => number): QuorumFaults {
  const occursAtRate = (rate: number): boolean => random() < rate;
  const pickChanges = (history: readonly Revision[]): readonly WatchChange[] =>
    history[Math.floor(random() * history.length)]?.changes ?? [];
  return {
    latencyMs: () => random() * rates.latencyMsMax,
    lateMs: () => random() * 40 * rates.latencyMsMax,
    fate() {
      if (occursAtRate(rates.lost)) return 'lost';
      if (!occursAtRate(rates.unclear)) return 'ok';
      const kinds = ['unclear-undone', 'unclear-done', 'unclear-late'] as const;
      return kinds[Math.floor(random() * kinds.length)]!;
    },
    deliver({ changes }, history) {
      if (occursAtRate(rates.watchLost)) return [];
      const pieces: (readonly WatchChange[])[] = [];
      if (occursAtRate(rates.watchOld)) pieces.push(pickChanges(history));
      pieces.push(occursAtRate(rates.watchShuffled) ? [...changes].reverse() : changes);
      if (occursAtRate(rates.watchRepeated)) pieces.push(changes);
      if (occursAtRate(rates.watchOld)) pieces.push(pickChanges(history));
      return pieces;
    },
    breakWatch: () => occursAtRate(rates.watchBroken),
  };
}
