/**
 * How many people may have a seat: a number that operators agreed on with whoever sells or pays the gateway. It only warns. No
 * mail is ever dropped, delayed or returned for it, and nobody is refused a seat.
 *
 * Stream `seats`.
 */
import { accept, type Decider, type Instant, refuse } from '#domain/kernel/decider.ts';

export const SEATS_STREAM = 'seats';

const LIMIT_MAX = 10_000_000;
const NEARLY = 0.9;

export interface ChooseSeatLimit {
  readonly type: 'ChooseSeatLimit';
  /** Null: none. */
  readonly limit: number | null;
  readonly at: Instant;
}
export interface SeatLimitChosen {
  readonly type: 'SeatLimitChosen';
  readonly limit: number | null;
  readonly at: Instant;
}

/** State: the limit. */
export const seatsDecider: Decider<ChooseSeatLimit, SeatLimitChosen, number | null, 'malformed'> = {
  zero: null,
  decide({ limit, at }, before) {
    if (limit !== null && !(Number.isInteger(limit) && limit >= 1 && limit <= LIMIT_MAX))
      return refuse('malformed');
    return limit === before ? accept() : accept({ type: 'SeatLimitChosen', limit, at });
  },
  evolve: (_, { limit }) => limit,
  schemas: { SeatLimitChosen: 1 },
};

export interface Seats {
  /** People with a seat now. */
  readonly taken: number;
  readonly limit: number | null;
}

/** `nearly`: nine of ten are taken, or all. */
export function seatsConcern({ taken, limit }: Seats): 'nearly' | 'exceeded' | null {
  if (limit === null) return null;
  if (taken > limit) return 'exceeded';
  return taken >= limit * NEARLY ? 'nearly' : null;
}
