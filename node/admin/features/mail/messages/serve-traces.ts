/** Serves other gateways' queries about local traces and waiting messages, which arrive through `peer`. */

import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { type IpcServer, ipcServer } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { LocalTraces } from './local-traces.ts';
import { traceQuerySchema } from './trace-query.ts';

export function serveTraces(
  layout: Layout,
  local: LocalTraces,
  waiting: (query: unknown) => Promise<unknown>,
  log: Log,
): Promise<IpcServer> {
  return ipcServer(layout.traceSocket, {
    calls: {
      async answer({ question: query }: { question: string }): Promise<string> {
        const request = traceQuerySchema.safeParse(parseJsonOrNull(query));
        if (!request.success) throw Object.assign(new Error('not understood'), { code: 'malformed' });
        return JSON.stringify(await local.answer(request.data));
      },
      waiting: ({ question: query }: { question: unknown }) => waiting(query),
    },
    onFault: (error, method) => log.error({ method, error: (error as Error).stack }, 'fault'),
  });
}
