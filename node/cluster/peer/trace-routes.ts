/**
 * Queries between the `web` processes of two gateways. `peer` forwards `GET trace?q=<query>` to the local `web` process,
 * which has the index, and `POST waiting`, with which it lists queued messages and performs operator actions on them. In
 * the other direction, `web` calls `requestTrace` and `requestWaiting`.
 */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { queryText } from '#node/cluster/peer/link/peer-query.ts';
import type { ClosableRoute } from '#node/cluster/peer/link/peer-route.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import { type OthersCalls, PEER_QUERY_TIMEOUT_MS } from './others-wire.ts';

const QUERY_CHARS_MAX = 32 * 1024; // Enough for a hundred ids.

export function traceRoute(layout: Layout): ClosableRoute {
  const web = ipcClient(layout.traceSocket, tokenFileOf(layout.traceSocket));
  return {
    route: {
      method: 'GET',
      prefix: 'trace',
      async handle({ query }) {
        const request = query.get('q') ?? '';
        if (request === '' || request.length > QUERY_CHARS_MAX) return { status: 400 };
        try {
          const response = await web.call<string>('answer', { question: request });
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

export function requestTrace(
  client: Pick<PeerClient, 'request'>,
  { node, question: query, withinMs = PEER_QUERY_TIMEOUT_MS }: OthersCalls['trace'],
): Promise<string | null> {
  const path = `/trace?q=${encodeURIComponent(query)}`;
  return queryText(client, node, { method: 'GET', path, timeoutMs: withinMs });
}
