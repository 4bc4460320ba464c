/**
 * What a gateway answers that is asked how far it is with giving away its mails (drain.ts): `GET drain`.
 */
import { z } from 'zod';

const count = z.number().int().nonnegative();

export const drainStateSchema = z.object({
  /** It accepts no mail and gives away what it has. */
  draining: z.boolean(),
  /** Mails of which something is left here, in all and by where: a mail can be in two places. */
  left: count,
  inLine: count,
  queued: count,
  held: count,
  /** Mails that others have taken since the drain began. */
  handedOver: count,
  /** Why what is left does not go on now, a sentence; empty while it does. */
  waitsFor: z.string(),
});

export type DrainState = z.infer<typeof drainStateSchema>;

/** Nothing is left, and nothing comes in. */
export const isDrained = ({ draining, left }: DrainState): boolean => draining && left === 0;
