/** Trace queries between gateways: sending one to all of them, and serving those of the others. */

import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { OtherGateways } from '#node/admin/server/api/other-gateways.ts';
import type { OthersClient } from '#node/cluster/peer/others-client.ts';
import type { WebPort } from '#node/cluster/peer/web-routes.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type IpcServer, ipcServer } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { GatewayResponse, QueryGateways } from './cluster-traces.ts';
import type { LocalTraces } from './local-traces.ts';
import { traceQuerySchema, traceResponseSchema } from './trace-query.ts';

/** Sends a trace query to every gateway in the cluster: directly to this one, and through `peer` to the others. */
export function gatewayQuerier(
  local: LocalTraces,
  others: Pick<OthersClient, 'trace'>,
  gateways: OtherGateways,
): QueryGateways {
  return async (query, withinMs) => {
    const localResponse = local.answer(query).then(({ sources }) => ({ ...gateways.self(), sources }));
    const responses = await gateways.ask(async (node, isOutdated) => {
      // Earlier versions reject `within`. It only saves work: the caller hides other organisations' mail in any case.
      const sent = isOutdated && query.ask === 'find' ? { ...query, within: undefined } : query;
      return { sources: sourcesIn(await others.trace(node, JSON.stringify(sent), withinMs)), isOutdated };
    });
    const answers = responses.map(({ node, name, answer }) => ({ node, name, sources: null, ...answer }));
    return [await localResponse, ...answers];
  };
}

/** Returns null for a missing response, or an incompatible one from another version. */
const sourcesIn = (answer: string | null): GatewayResponse['sources'] =>
  traceResponseSchema.safeParse(parseJsonOrNull(answer ?? '')).data?.sources ?? null;

/** Serves other gateways' queries about local traces and waiting messages, which arrive through `peer`. */
export function serveTraces(
  layout: Layout,
  local: LocalTraces,
  handleAdminRequest: (query: unknown) => Promise<unknown>,
  log: Log,
): Promise<IpcServer> {
  return ipcServer<WebPort>(layout.traceSocket, {
    calls: {
      async answer({ question: query }) {
        const request = traceQuerySchema.safeParse(parseJsonOrNull(query));
        if (!request.success) throw Object.assign(new Error('not understood'), { code: 'malformed' });
        return JSON.stringify(await local.answer(request.data));
      },
      waiting: ({ question: query }) => handleAdminRequest(query),
    },
    onFault: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
}
