/**
 * Lets `web` query other gateways through the local `peer` process.
 *
 * Calls never reject. They return null if the other gateway or `peer` does not respond within the timeout plus a margin.
 */

import type { DrainState } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import { UNCOPIED_TIMEOUT_MS, type UncopiedMessages } from '#node/cluster/shadow/protocol/uncopied.ts';
import type { ForwardingPort } from '#node/pki/keys/forwarding-port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import type { Method, Request } from '#node/platform/ipc/port.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { Probe } from './probes.ts';

/** Timeout for trace queries. A page must not wait long for a gateway that is down. */
export const PEER_QUERY_TIMEOUT_MS = 3000;

/** An action is recorded before it runs, which needs a majority. */
export const PEER_ACTION_TIMEOUT_MS = 10_000;

/** The calls that local processes make to `peer` to reach other gateways. Queries are passed as JSON. */
export interface PeerProxyPort extends ForwardingPort {
  /** JSON request and response (node/history/traces/queries/trace-query.ts). Returns null if the gateway does not respond. */
  trace(request: { node: string; query: string; timeoutMs?: number | undefined }): string | null;
  /** Like `trace`, for queue queries and all other requests between admin servers (node/cluster/requests/gateway-requests.ts). */
  adminRequest(request: { node: string; query: string; timeoutMs: number }): string | null;
  /** Returns null if the gateway, which may be this one, does not respond. */
  getDrainState(request: { node: string }): DrainState | null;
  /** Returns the gateway's messages that have no copy, or null if it does not respond. */
  listUncopied(request: { node: string }): UncopiedMessages | null;
  /** Returns whether the gateway has stored the event at this position within the timeout. */
  waitUntilStored(request: { node: string; position: bigint; timeoutMs: number }): boolean;
  /** Returns the latest probe of each other gateway. */
  probes(): readonly Probe[];
}

const MARGIN_MS = 500; // In case `peer` itself is down.

export interface PeerProxyClient {
  /** `timeoutMs` overrides PEER_QUERY_TIMEOUT_MS. */
  trace(node: string, query: string, timeoutMs?: number): Promise<string | null>;
  adminRequest(node: string, query: string, timeoutMs: number): Promise<string | null>;
  getDrainState(node: string): Promise<DrainState | null>;
  listUncopied(node: string): Promise<UncopiedMessages | null>;
  waitUntilStored(node: string, position: bigint): Promise<boolean | null>;
  probes(): Promise<readonly Probe[] | null>;
  close(): void;
}

export function createPeerProxyClient(layout: Layout): PeerProxyClient {
  const ipc = createIpcClient<PeerProxyPort>(layout.peerRequestSocket);
  const call = <Name extends Method<PeerProxyPort>>(
    method: Name,
    params: Request<PeerProxyPort[Name]>,
    timeoutMs: number,
  ) =>
    withTimeout(
      ipc.call(method, params).catch(() => null),
      timeoutMs + MARGIN_MS,
    );
  return {
    trace: (node, query, timeoutMs = PEER_QUERY_TIMEOUT_MS) =>
      call('trace', { node, query, timeoutMs }, timeoutMs),
    adminRequest: (node, query, timeoutMs) => call('adminRequest', { node, query, timeoutMs }, timeoutMs),
    getDrainState: (node) => call('getDrainState', { node }, PEER_QUERY_TIMEOUT_MS),
    listUncopied: (node) => call('listUncopied', { node }, UNCOPIED_TIMEOUT_MS),
    waitUntilStored: (node, position) =>
      call('waitUntilStored', { node, position, timeoutMs: PEER_QUERY_TIMEOUT_MS }, PEER_QUERY_TIMEOUT_MS),
    probes: () => call('probes', null, 0),
    close: () => ipc.close(),
  };
}
