/** Route definitions for the peer server. Each route maps a request from another gateway to a response. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';

/** The first path segment of every route, by HTTP method. Routes may only be added, because other gateways may run an earlier release. */
interface RoutePrefixes {
  GET: 'conversations' | 'deliveries' | 'drain' | 'generation' | 'log' | 'probe' | 'trace' | 'uncopied';
  POST: 'generation' | 'join' | 'resident-key' | 'shadow' | 'waiting';
  PUT: 'conversations' | 'shadow' | 'trace';
}

type HttpMethod = keyof RoutePrefixes;

type RouteName = {
  [Method in HttpMethod]: { readonly method: Method; readonly prefix: RoutePrefixes[Method] };
}[HttpMethod];

/** The method and path of a request to one of the routes. */
export type RouteTarget = {
  [Method in HttpMethod]: {
    readonly method: Method;
    readonly path: `/${RoutePrefixes[Method]}${'' | `/${string}` | `?${string}`}`;
  };
}[HttpMethod];

export interface PeerRequest {
  /** Node id from the client certificate, always a current member. Empty on an open route. */
  readonly from: string;
  /** The decoded path segments after the route's prefix. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
}

export interface PeerReply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | AsyncIterable<Uint8Array>;
}

export type PeerRoute = RouteName & {
  /** The route needs no client certificate. */
  readonly open?: true;
  handle(request: PeerRequest): Promise<PeerReply>;
};

/** A route that keeps a connection or files open. */
export interface ClosableRoute {
  readonly route: PeerRoute;
  close(): void;
}

export function jsonReply(value: unknown, status = 200): PeerReply {
  return {
    status,
    headers: { 'content-type': 'application/json' },
    body: Buffer.from(JSON.stringify(value)),
  };
}

/** Reads the whole body. Returns null if it exceeds `bytesMax`. */
export async function readWholeBody(body: Readable, bytesMax: number): Promise<Buffer | null> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += (chunk as Buffer).length;
    if (bytes > bytesMax) return null;
    chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks);
}

/** Parses the body as JSON. Returns null if it is too long or invalid. */
export async function readJsonRequestBody(body: Readable, bytesMax: number): Promise<unknown> {
  const bytes = await readWholeBody(body, bytesMax);
  return bytes && parseJsonOrNull(bytes.toString('utf8'));
}
