/**
 * The limit on seats (users who sign or decrypt with the gateway) agreed with the vendor or with whoever pays for the gateway.
 * It only causes warnings: no message is dropped, delayed or bounced because of it, and no user is denied a seat.
 */
import { z } from 'zod';
import { defineSetting } from '#domain/kernel/setting.ts';

const LIMIT_MAX = 10_000_000;
const WARNING_SHARE = 0.9;

/** Null for no limit. */
export const seatLimitSetting = defineSetting({
  name: 'seatLimit',
  stream: 'seats',
  event: 'SeatLimitChosen',
  field: 'limit',
  schema: z.number().int().min(1).nullable(),
  initial: null,
  validate: (limit) => (limit !== null && limit > LIMIT_MAX ? 'malformed' : null),
  admin: { change: { name: 'directory.limitSeats', access: 'people' }, audit: 'row' },
});

export interface Seats {
  /** The number of users who hold a seat. */
  readonly taken: number;
  readonly limit: number | null;
}

/** `nearly` means that 90% to 100% of the seats are taken. */
export function seatUsageWarning({ taken, limit }: Seats): 'nearly' | 'exceeded' | null {
  if (limit === null) return null;
  if (taken > limit) return 'exceeded';
  return taken >= limit * WARNING_SHARE ? 'nearly' : null;
}
