/**
 * JSON calls to another gateway about copies. The response is validated, and any failure yields null. A 409 means that
 * our spool was taken over, and is reported to `onDeposed`.
 */
import type { PeerClient, PeerRequestOptions } from '#node/cluster/peer/link/peer-client.ts';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';
import {
  claimedResponseSchema,
  IDS_MAX,
  SHADOW_RESPONSES,
  type ShadowPort,
  type ShadowQuery,
} from './shadow-protocol.ts';
import { QUERY_TIMEOUT_MS } from './timing.ts';

/** The path segment that some methods take after their name. */
type Segment<Name> = Name extends 'held' ? 'all' : Name extends 'grant' ? number : never;

interface CallOptions<Name> {
  readonly segment?: Segment<Name>;
  readonly onDeposed?: (epoch: number, owner: string) => void;
}

export function shadowRequest<Name extends Method<ShadowPort>>(
  method: Name,
  request: Request<ShadowPort[Name]>,
  segment?: Segment<Name>,
): PeerRequestOptions {
  return {
    method: 'POST',
    path: segment === undefined ? `/shadow/${method}` : `/shadow/${method}/${segment}`,
    body: Buffer.from(JSON.stringify(request)),
    timeoutMs: QUERY_TIMEOUT_MS,
  };
}

export async function callGateway<Name extends ShadowQuery>(
  client: Pick<PeerClient, 'request'>,
  node: string,
  method: Name,
  request: Request<ShadowPort[Name]>,
  { segment, onDeposed }: CallOptions<Name> = {},
): Promise<Result<ShadowPort[Name]> | null> {
  try {
    const { status, body: bytes } = await client.request(node, shadowRequest(method, request, segment));
    if (status !== 200 && status !== 409) return null;
    const value: unknown = JSON.parse(bytes.toString('utf8'));
    if (status === 200) return SHADOW_RESPONSES[method].safeParse(value).data ?? null;
    const claimed = claimedResponseSchema.safeParse(value);
    if (claimed.success) onDeposed?.(claimed.data.epoch, claimed.data.owner);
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
  const results: T[] = [];
  for (let offset = 0; offset < ids.length; offset += IDS_MAX) {
    const response = await callBatch(ids.slice(offset, offset + IDS_MAX));
    if (response === null) return null;
    results.push(...response);
  }
  return results;
}
