/**
 * Checks whether the cluster has started a newer generation, or has removed this gateway while it was offline. In
 * either case the gateway must not carry on. All members are queried before the local etcd starts, and whenever there
 * is no quorum. A generation is the life of one etcd cluster; recovering from a lost majority starts the next.
 */
import { z } from 'zod';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { queryJson } from '#node/cluster/peer/link/peer-query.ts';

const TIMEOUT_MS = 3000; // Queries run in parallel. Startup must not wait long for machines that are off.

const generationResponseSchema = z.object({
  generation: z.number().int().positive(),
  node: z.string(),
  removed: z.boolean().default(false),
});

export type GenerationResponse = z.infer<typeof generationResponseSchema>;

export interface NewerGeneration {
  readonly generation: number;
  /** Node ids of the members that reported it. */
  readonly reportedBy: readonly string[];
}

/** Returns null unless a responding member reports a newer generation, or this gateway's removal from the current one. */
export async function findNewerGeneration(
  client: Pick<PeerClient, 'request'>,
  { node: self, generation, members }: Pick<ClusterFile, 'node' | 'generation' | 'members'>,
): Promise<NewerGeneration | 'removed' | null> {
  const others = members.filter(({ node, peerAddress }) => node !== self && peerAddress !== '');
  const responses = await Promise.all(others.map(({ node }) => queryGeneration(client, node, self)));
  const newest = Math.max(0, ...responses.map((response) => response?.generation ?? 0));
  if (newest <= generation)
    return responses.some((response) => response?.removed && response.generation === generation)
      ? 'removed'
      : null;
  const reportedBy = responses
    .filter((response) => response?.generation === newest)
    .map((response) => response!.node);
  return { generation: newest, reportedBy };
}

/** Returns null if the member does not respond. `removed` refers to the gateway `subjectNode`. */
export async function queryGeneration(
  client: Pick<PeerClient, 'request'>,
  node: string,
  subjectNode = '',
): Promise<GenerationResponse | null> {
  const request = { method: 'GET', path: `/generation?about=${subjectNode}`, timeoutMs: TIMEOUT_MS } as const;
  const response = await queryJson(client, node, request, generationResponseSchema);
  return response && { ...response, node };
}
