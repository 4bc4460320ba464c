/** Asks other gateways which messages they have adopted or taken over (shadow-protocol.ts). */

import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { callGateway, callInBatches, shadowRequest } from '../protocol/call-gateway.ts';
import type { SidePorts } from '../protocol/shadow-ports.ts';
import {
  type AdoptedResponse,
  SHADOW_RESPONSES,
  type UnclaimedRequest,
  type UnclaimedResponse,
} from '../protocol/shadow-protocol.ts';

/** Returns null without a response. An earlier release adopts nothing without a claim. */
export async function queryUnclaimed(
  { client }: SidePorts,
  node: string,
  request: UnclaimedRequest,
): Promise<UnclaimedResponse | null> {
  const response = await client.request(node, shadowRequest('unclaimed', request)).catch(() => null);
  if (response?.status === 404) return { afterMs: null, round: '', isReady: true, messages: [] };
  if (response?.status !== 200) return null;
  return SHADOW_RESPONSES.unclaimed.safeParse(parseJsonOrNull(response.body.toString('utf8'))).data ?? null;
}

/** Returns null until every other gateway has responded. */
export async function queryTakenOver(
  { client, view }: SidePorts,
  formerNode: string,
  since: number,
  ids: readonly string[],
): Promise<string[] | null> {
  const { members = [], self } = view() ?? {};
  const others = members.filter(({ node, role }) => node !== self && role !== 'witness');
  if (others.some(({ alive }) => !alive)) return null;
  const responses = await Promise.all(
    others.map(({ node }) =>
      callInBatches(ids, async (chunk) => {
        const query = { of: formerNode, since, ids: chunk };
        return (await callGateway(client, node, 'taken-over', query))?.taken ?? null;
      }),
    ),
  );
  return responses.includes(null) ? null : [...new Set(responses.flatMap((taken) => taken ?? []))];
}

/** Queries which of our messages were adopted while this gateway was offline. Returns null without a response. */
export async function queryAdopted(
  { client }: SidePorts,
  node: string,
  since: number,
  epoch: number,
  ids: readonly string[],
): Promise<AdoptedResponse | null> {
  const responses = await callInBatches(ids, async (chunk) => {
    const query = { since, epoch, ids: chunk };
    const response = await callGateway(client, node, 'adopted', query);
    return response && [response];
  });
  if (responses === null) return null;
  return {
    ids: responses.flatMap((response) => response.ids),
    claimants: [...new Set(responses.flatMap((response) => response.claimants))],
    granted: responses.flatMap((response) => response.granted),
  };
}
