/** Sends a trace query to every gateway in the cluster: directly to this one, and through `peer` to the others. */

import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { OtherGateways } from '#node/admin/server/api/other-gateways.ts';
import type { OthersClient } from '#node/cluster/peer/others-client.ts';
import type { GatewayResponse, QueryGateways } from './cluster-traces.ts';
import type { LocalTraces } from './local-traces.ts';
import { traceResponseSchema } from './trace-query.ts';

export function gatewayQuerier(
  local: LocalTraces,
  others: Pick<OthersClient, 'trace'>,
  gateways: OtherGateways,
): QueryGateways {
  return async (query, withinMs) => {
    const own = local.answer(query).then(({ sources }) => ({ ...gateways.self(), sources }));
    const text = JSON.stringify(query);
    const responses = await gateways.ask((node) => others.trace(node, text, withinMs));
    const answers = responses.map(({ node, name, answer }) => ({ node, name, sources: sourcesIn(answer) }));
    return [await own, ...answers];
  };
}

/** Returns null for a missing response, or an incompatible one from another version. */
const sourcesIn = (answer: string | null): GatewayResponse['sources'] =>
  traceResponseSchema.safeParse(parseJsonOrNull(answer ?? '')).data?.sources ?? null;
