/**
 * The limit on seats (users who sign or decrypt with the gateway) agreed with the vendor or with whoever pays for the gateway.
 * It only causes warnings: no message is dropped, delayed or bounced because of it, and no user is denied a seat.
 *
 * Stream `seats`.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const SEATS_STREAM = 'seats';

const LIMIT_MAX = 10_000_000;
const WARNING_SHARE = 0.9;

export type ChooseSeatLimit = Timed<{
  type: 'ChooseSeatLimit';
  /** Null for no limit. */
  limit: number | null;
}>;
export type SeatLimitChosen = Timed<{ type: 'SeatLimitChosen'; limit: number | null }>;

/** The state is the limit. */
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
  /** The number of users who hold a seat. */
  readonly taken: number;
  readonly limit: number | null;
}

/** `nearly` means that 90% to 100% of the seats are taken. */
export function seatsConcern({ taken, limit }: Seats): 'nearly' | 'exceeded' | null {
  if (limit === null) return null;
  if (taken > limit) return 'exceeded';
  return taken >= limit * WARNING_SHARE ? 'nearly' : null;
}
