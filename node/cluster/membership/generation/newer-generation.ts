/**
 * Whether the cluster has begun a newer generation than this gateway knows: asked of all members before the own engine
 * is started, and while there is no quorum. An older one must not go on beside it. Nor must a gateway that was
 * removed while it was away.
 */
import { z } from 'zod';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';

const ASK_MS = 3000; // All at once; a start must not wait long for machines that are off.

const generationAnswer = z.object({
  generation: z.number().int().positive(),
  node: z.string(),
  removed: z.boolean().default(false),
});

export interface NewerGeneration {
  readonly generation: number;
  /** Node ids that said so. */
  readonly known: readonly string[];
}

/** Null when no member that answers knows a newer one, or that this gateway was removed from its own. */
export async function newerGeneration(
  client: Pick<PeerClient, 'request'>,
  { node: self, generation, members }: Pick<ClusterFile, 'node' | 'generation' | 'members'>,
): Promise<NewerGeneration | 'removed' | null> {
  const others = members.filter(({ node, peerAddress }) => node !== self && peerAddress !== '');
  const answers = await Promise.all(others.map(({ node }) => generationOf(client, node, self)));
  const newest = Math.max(0, ...answers.map((response) => response?.generation ?? 0));
  if (newest <= generation)
    return answers.some((response) => response?.removed && response.generation === generation)
      ? 'removed'
      : null;
  const known = answers
    .filter((response) => response?.generation === newest)
    .map((response) => response!.node);
  return { generation: newest, known };
}

/** Null when it does not answer. `removed` is about the gateway `about`. */
export async function generationOf(
  client: Pick<PeerClient, 'request'>,
  node: string,
  about = '',
): Promise<z.infer<typeof generationAnswer> | null> {
  try {
    const response = await client.request(node, {
      method: 'GET',
      path: `/generation?about=${about}`,
      timeoutMs: ASK_MS,
    });
    const known = generationAnswer.safeParse(JSON.parse(response.body.toString('utf8') || 'null'));
    return response.status === 200 && known.success ? { ...known.data, node } : null;
  } catch {
    return null;
  }
}
