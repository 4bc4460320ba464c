/**
 * JSON calls to another gateway about copies. The response is validated, and any failure yields null. A 409 means that
 * our spool was taken over, and is reported to `onDeposed`.
 */
import type { z } from 'zod';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { claimedResponseSchema, IDS_MAX } from './shadow-protocol.ts';
import { QUERY_TIMEOUT_MS } from './timing.ts';

export async function callGateway<T>(
  client: Pick<PeerClient, 'request'>,
  node: string,
  operation: string,
  body: object,
  response: z.ZodType<T>,
  onDeposed: (epoch: number, owner: string) => void = () => {},
): Promise<T | null> {
  try {
    const { status, body: bytes } = await client.request(node, {
      method: 'POST',
      path: `/shadow/${operation}`,
      body: Buffer.from(JSON.stringify(body)),
      timeoutMs: QUERY_TIMEOUT_MS,
    });
    if (status !== 200 && status !== 409) return null;
    const value: unknown = JSON.parse(bytes.toString('utf8'));
    if (status === 200) return response.safeParse(value).data ?? null;
    const claimed = claimedResponseSchema.safeParse(value);
    if (claimed.success) onDeposed(claimed.data.epoch, claimed.data.owner);
    return null;
  } catch {
    return null;
  }
}

/** Makes the same call for many ids, in batches. Returns null if any batch gets no response. */
export async function callInBatches<T>(
  ids: readonly string[],
  callBatch: (chunk: readonly string[]) => Promise<readonly T[] | null>,
): Promise<T[] | null> {
  const all: T[] = [];
  for (let at = 0; at < ids.length; at += IDS_MAX) {
    const response = await callBatch(ids.slice(at, at + IDS_MAX));
    if (response === null) return null;
    all.push(...response);
  }
  return all;
}
