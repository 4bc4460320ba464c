/** Asks a gateway's `web` process whether the others have its history (node/history/replication/). */
import { z } from 'zod';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { queryJson } from '#node/cluster/peer/link/peer-query.ts';

const TIMEOUT_MS = 5000; // It queries the other gateways in turn.

export const HISTORY_HANDOVER = 'history-handover';

/** Changes after `sinceMs` need not have been copied. */
export const handoverRequestSchema = z.object({ sinceMs: z.number() });

export const handoverStateSchema = z.object({
  isDone: z.boolean(),
  /** Changes for as long as other gateways are copying. */
  progress: z.number(),
});
export type HandoverState = z.infer<typeof handoverStateSchema>;

/** Returns null if the gateway does not respond, or runs a release that does not replicate history. */
export function requestHistoryHandover(
  client: Pick<PeerClient, 'request'>,
  node: string,
  sinceMs: number,
): Promise<HandoverState | null> {
  const body = Buffer.from(JSON.stringify({ ask: HISTORY_HANDOVER, sinceMs }));
  return queryJson(
    client,
    node,
    { method: 'POST', path: '/waiting', body, timeoutMs: TIMEOUT_MS },
    handoverStateSchema,
  );
}
