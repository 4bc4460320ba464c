/** Serves the queries of other gateways, which arrive through `peer`: those about traces, and admin requests. */

import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { WebPort } from '#node/cluster/peer/web-routes.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type IpcServer, startIpcServer } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { LocalTraces } from './local-traces.ts';
import { traceQuerySchema } from './trace-query.ts';

export function servePeerQueries(
  layout: Layout,
  local: LocalTraces,
  handleAdminRequest: (query: unknown) => Promise<unknown>,
  log: Log,
): Promise<IpcServer> {
  return startIpcServer<WebPort>(layout.traceSocket, {
    calls: {
      async trace({ query }) {
        const request = traceQuerySchema.safeParse(parseJsonOrNull(query));
        if (!request.success) throw Object.assign(new Error('not understood'), { code: 'malformed' });
        return JSON.stringify(await local.handleQuery(request.data));
      },
      adminRequest: ({ query }) => handleAdminRequest(query),
    },
    onError: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
}
