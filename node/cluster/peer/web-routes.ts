/**
 * Queries between the `web` processes of two gateways. `peer` forwards `GET trace?q=<query>` to the local `web` process,
 * which has the index, and `POST waiting`, with which it lists queued messages and performs operator actions on them. In
 * the other direction, `web` calls `sendTraceQuery` and `sendAdminRequest`.
 */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { queryText } from '#node/cluster/peer/link/peer-query.ts';
import { type ClosableRoute, jsonReply, readJsonRequestBody } from '#node/cluster/peer/link/peer-route.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import type { Request } from '#node/platform/ipc/port.ts';
import { PEER_QUERY_TIMEOUT_MS, type PeerProxyPort } from './peer-proxy-client.ts';

const REQUEST_BYTES_MAX = 16 * 1024;
const QUERY_CHARS_MAX = 32 * 1024; // Enough for a hundred ids.

/** The calls with which `peer` forwards the requests of other gateways to `web`, which validates them. */
export interface WebPort {
  /** A trace query and its response, both as JSON. */
  trace(request: { query: string }): string;
  /** Any other request between admin servers, such as a query or an action on queued messages. */
  adminRequest(request: { query: unknown }): unknown;
}

export function adminRequestRoute(layout: Layout): ClosableRoute {
  const web = createIpcClient<WebPort>(layout.traceSocket);
  return {
    route: {
      method: 'POST',
      prefix: 'waiting',
      async handle({ body }) {
        const query = await readJsonRequestBody(body, REQUEST_BYTES_MAX);
        if (query === null) return { status: 400 };
        try {
          return jsonReply(await web.call('adminRequest', { query }));
        } catch {
          return { status: 503 }; // `web` is starting, or does not understand a newer version's query.
        }
      },
    },
    close: () => web.close(),
  };
}

export function sendAdminRequest(
  client: Pick<PeerClient, 'request'>,
  { node, query, timeoutMs }: Request<PeerProxyPort['adminRequest']>,
): Promise<string | null> {
  const body = Buffer.from(query);
  return queryText(client, node, { method: 'POST', path: '/waiting', body, timeoutMs });
}

export function traceRoute(layout: Layout): ClosableRoute {
  const web = createIpcClient<WebPort>(layout.traceSocket);
  return {
    route: {
      method: 'GET',
      prefix: 'trace',
      async handle({ query }) {
        const request = query.get('q') ?? '';
        if (request === '' || request.length > QUERY_CHARS_MAX) return { status: 400 };
        try {
          const response = await web.call('trace', { query: request });
          const headers = { 'content-type': 'application/json' };
          return { status: 200, headers, body: Buffer.from(response) };
        } catch {
          return { status: 503 }; // `web` is starting, or does not understand a newer version's query.
        }
      },
    },
    close: () => web.close(),
  };
}

export function sendTraceQuery(
  client: Pick<PeerClient, 'request'>,
  { node, query, timeoutMs = PEER_QUERY_TIMEOUT_MS }: Request<PeerProxyPort['trace']>,
): Promise<string | null> {
  const path = `/trace?q=${encodeURIComponent(query)}` as const;
  return queryText(client, node, { method: 'GET', path, timeoutMs });
}
