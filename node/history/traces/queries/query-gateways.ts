/** Sends a trace query to all gateways, and reads a copy of the history for those that do not respond. */

import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import {
  type HistoryCopy,
  type ListHistoryCopies,
  readMissingHistories,
} from '#node/cluster/requests/history-copies.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import type { GatewayResponse, QueryGateways } from './cluster-traces.ts';
import type { LocalTraces } from './local-traces.ts';
import { type TraceQuery, traceResponseSchema } from './trace-query.ts';

/** Sends a trace query to every gateway in the cluster: directly to this one, and through `peer` to the others. */
export function createGatewayQuerier(
  local: LocalTraces,
  peerClient: Pick<PeerProxyClient, 'trace'>,
  gateways: OtherGateways,
): QueryGateways {
  return async (query, timeoutMs) => {
    const localResponse = local.handleQuery(query).then(({ sources }) => ({ ...gateways.self(), sources }));
    const responses = await gateways.queryAll(async (node, isOutdated) => {
      // Earlier versions reject `within`. It only saves work: the caller hides other organisations' mail in any case.
      const compatibleQuery = isOutdated && query.ask === 'find' ? { ...query, within: undefined } : query;
      return {
        sources: parseSources(await peerClient.trace(node, JSON.stringify(compatibleQuery), timeoutMs)),
        isOutdated,
      };
    });
    const remoteResponses = responses.map(({ node, name, response }) => ({
      node,
      name,
      sources: null,
      ...response,
    }));
    return [await localResponse, ...remoteResponses];
  };
}

/**
 * Adds a response for each gateway that is unreachable or no longer a member, read from one copy of its history. An
 * unreachable gateway is still reported as such, because the copy may lack its latest records.
 */
export function withHistoryCopies(
  queryGateways: QueryGateways,
  local: Pick<LocalTraces, 'handleQuery'>,
  peerClient: Pick<PeerProxyClient, 'trace'>,
  listCopies: ListHistoryCopies,
): QueryGateways {
  return async (query, timeoutMs) => {
    if (query.ask === 'find' || query.ask === 'parts' || query.ask === 'correspondents')
      return queryGateways(query, timeoutMs);
    const [responses, copies] = await Promise.all([queryGateways(query, timeoutMs), listCopies()]);
    const responding = responses.flatMap(({ node, sources }) => (sources === null ? [] : node));
    const copied = await readMissingHistories(copies, responding, async (copy) => {
      const copyQuery = toCopyQuery(query, copy);
      return copy.holder === null
        ? (await local.handleQuery(copyQuery)).sources
        : parseSources(await peerClient.trace(copy.holder, JSON.stringify(copyQuery), timeoutMs));
    });
    const copiedResponses = copied.map(({ copy, result: sources }) => {
      const node = copy.nodes.at(-1)!;
      return { node, name: responses.find((response) => response.node === node)?.name ?? node, sources };
    });
    return [...responses, ...copiedResponses];
  };
}

/** If the gateway was restored, counts from the copy start at the time of its backup, so that nothing is counted twice. */
function toCopyQuery(
  query: Exclude<TraceQuery, { ask: 'find' | 'parts' | 'correspondents' }>,
  { origin, endedBy }: HistoryCopy,
): TraceQuery {
  if (!endedBy || (query.ask !== 'rule-hits' && query.ask !== 'flow')) return { ...query, origin };
  return { ...query, origin, sinceMs: Math.max(query.sinceMs ?? 0, endedBy.backupAtMs) };
}

/** Returns null for a missing response, or an incompatible one from another version. */
const parseSources = (responseText: string | null): GatewayResponse['sources'] =>
  traceResponseSchema.safeParse(parseJsonOrNull(responseText ?? '')).data?.sources ?? null;
