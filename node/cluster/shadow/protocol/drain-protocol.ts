/** `GET drain`: a gateway's progress in handing over its messages (drain.ts). */
import { z } from 'zod';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { queryJson } from '#node/cluster/peer/link/peer-query.ts';
import { jsonReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';

const TIMEOUT_MS = 3000; // The gateway has to count files.

/** Fetches a gateway's drain state. Returns null if it does not respond. */
export function requestDrain(client: Pick<PeerClient, 'request'>, node: string): Promise<DrainState | null> {
  return queryJson(client, node, { method: 'GET', path: '/drain', timeoutMs: TIMEOUT_MS }, drainStateSchema);
}

const countSchema = z.number().int().nonnegative();

export const drainStateSchema = z.object({
  /** The gateway accepts no mail and is handing over its messages. */
  draining: z.boolean(),
  /**
   * Messages remaining here: in total, in the pipeline (`inLine`), queued and quarantined (`held`). A message
   * can be in two locations.
   */
  left: countSchema,
  inLine: countSchema,
  queued: countSchema,
  held: countSchema,
  /** Messages that other gateways have taken since the drain began. */
  handedOver: countSchema,
  /** A sentence explaining why the drain is blocked; empty while it is progressing. */
  waitsFor: z.string(),
});

export type DrainState = z.infer<typeof drainStateSchema>;

/** No messages are left, and none are accepted. */
export const isDrained = ({ draining, left }: DrainState): boolean => draining && left === 0;

/** Serves the drain state to other gateways and to the local ledger. */
export function drainRoute(drain: { state(): Promise<DrainState> }): PeerRoute {
  return { method: 'GET', prefix: 'drain', handle: async () => jsonReply(await drain.state()) };
}
