/** Queries to another gateway that never reject. Any failure, or a status other than 200, yields null. */
import type { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { PeerClient, PeerRequestOptions } from './peer-client.ts';

export async function queryText(
  client: Pick<PeerClient, 'request'>,
  node: string,
  request: PeerRequestOptions,
): Promise<string | null> {
  try {
    const { status, body } = await client.request(node, request);
    return status === 200 ? body.toString('utf8') : null;
  } catch {
    return null;
  }
}

export async function queryJson<T>(
  client: Pick<PeerClient, 'request'>,
  node: string,
  request: PeerRequestOptions,
  schema: z.ZodType<T>,
): Promise<T | null> {
  const text = await queryText(client, node, request);
  return text === null ? null : (schema.safeParse(parseJsonOrNull(text)).data ?? null);
}
