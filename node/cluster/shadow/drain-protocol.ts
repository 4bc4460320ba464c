/**
 * What a gateway answers that is asked how far it is with giving away its mails (drain.ts): `GET drain`.
 */
import { z } from 'zod';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { jsonReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import type { Drain } from './drain.ts';

/** Asks a gateway how far it is with giving away its mails; null: no answer. */
const ANSWER_MS = 3000; // It counts files.

export async function requestDrain(
  client: Pick<PeerClient, 'request'>,
  node: string,
): Promise<DrainState | null> {
  try {
    const { status, body } = await client.request(node, {
      method: 'GET',
      path: '/drain',
      timeoutMs: ANSWER_MS,
    });
    if (status !== 200) return null;
    return drainStateSchema.parse(JSON.parse(body.toString('utf8')));
  } catch {
    return null;
  }
}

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

/** What other gateways, and the own log, ask of one that is to leave: how far it is with its mails (drain-protocol.ts). */
export function drainRoute(drain: Pick<Drain, 'state'>): PeerRoute {
  return { method: 'GET', prefix: 'drain', handle: async () => jsonReply(await drain.state()) };
}
