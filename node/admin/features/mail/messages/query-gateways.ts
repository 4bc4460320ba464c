/** Sends a trace query to every gateway in the cluster: directly to this one, and through `peer` to the others. */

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
    const pending = gateways.ask((node) => others.trace(node, text, withinMs));
    const answers = (await pending).map(
      ({ node, name, answer }): GatewayResponse => ({
        node,
        name,
        sources: answer === null ? null : sourcesIn(answer),
      }),
    );
    return [await own, ...answers];
  };
}

/** Returns null for an incompatible response from another version. */
function sourcesIn(answer: string): GatewayResponse['sources'] {
  try {
    return traceResponseSchema.parse(JSON.parse(answer)).sources;
  } catch {
    return null;
  }
}
