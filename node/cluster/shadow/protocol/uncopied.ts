/** `GET uncopied`: the messages of a gateway that no other gateway has a copy of. */
import { z } from 'zod';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { queryJson } from '#node/cluster/peer/link/peer-query.ts';
import { jsonReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';

export const UNCOPIED_TIMEOUT_MS = 1000; // The cluster status waits for it.
const IDS_MAX = 20;

const uncopiedSchema = z.object({
  count: z.number().int().nonnegative(),
  /** Up to 20 of them. */
  ids: z.array(z.string()),
  /** How many of them cannot be copied, because they were queued before the gateway kept originals. */
  withoutOriginal: z.number().int().nonnegative(),
});

export type UncopiedMessages = z.infer<typeof uncopiedSchema>;

export function describeUncopyable(count: number): string {
  const messages = count === 1 ? '1 message' : `${count} messages`;
  const pronoun = count === 1 ? 'it' : 'them';
  return `${messages} cannot be copied (queued before the cluster existed or was fully upgraded, or with spool.shadow: off): deliver, bounce or delete ${pronoun}`;
}

export function uncopiedRoute(ports: {
  uncopied(): string[];
  lacksOriginal(id: string): boolean;
}): PeerRoute {
  async function handle(): ReturnType<PeerRoute['handle']> {
    const ids = ports.uncopied();
    const withoutOriginal = ids.filter((id) => ports.lacksOriginal(id)).length;
    return jsonReply({
      count: ids.length,
      ids: ids.slice(0, IDS_MAX),
      withoutOriginal,
    } satisfies UncopiedMessages);
  }
  return { method: 'GET', prefix: 'uncopied', handle };
}

/** Null when the gateway does not respond, or runs an earlier release. */
export function fetchUncopied(
  client: Pick<PeerClient, 'request'>,
  node: string,
): Promise<UncopiedMessages | null> {
  const request = { method: 'GET', path: '/uncopied', timeoutMs: UNCOPIED_TIMEOUT_MS } as const;
  return queryJson(client, node, request, uncopiedSchema);
}
