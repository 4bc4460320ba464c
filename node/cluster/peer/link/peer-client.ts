/**
 * Client for other gateways, with one persistent HTTP/2 connection each over mutual TLS. The server must present a
 * gateway CA certificate for the requested node.
 *
 * A request resolves with the status, headers and whole body (at most RESPONSE_BYTES_MAX), whatever the status.
 * `timeoutMs` includes connecting. It rejects with PeerError: `unknown-node` (no address), `unreachable` (the request
 * may or may not have been served) or `timeout`.
 */

import { X509Certificate } from 'node:crypto';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { PeerCertificate } from 'node:tls';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { caServerName, nodeIdFromCertificate, parseCaBundle } from './peer-identity.ts';
import type { RouteTarget } from './peer-route.ts';
import { type PeerTls, SESSION_MEMORY_MB, WINDOW_BYTES } from './peer-server.ts';

const RESPONSE_BYTES_MAX = 64 * 1024 * 1024; // Fits a log segment, the largest thing requested.
/** After a timeout, how much longer a connection may take to come up, or to answer a ping queued behind a large copy. */
const CONNECT_TIMEOUT_MS = 3000;
const PING_TIMEOUT_MS = 10_000;

export type PeerRequestOptions = RouteTarget & {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | Readable;
  readonly timeoutMs: number;
};

export interface PeerResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export interface PeerClient {
  request(node: string, options: PeerRequestOptions): Promise<PeerResponse>;
  /** Makes later requests use new connections, with the current certificates. */
  reconnect(): void;
  /** Fails the requests in progress, and all later ones. */
  close(): void;
}

export class PeerError extends Error {
  readonly code: 'unknown-node' | 'unreachable' | 'timeout';
  /** No connection was established, so the other gateway has seen nothing of the request. */
  readonly isUnsent: boolean;
  constructor(code: PeerError['code'], message: string, isUnsent = code === 'unknown-node') {
    super(message);
    this.name = 'PeerError';
    this.code = code;
    this.isUnsent = isUnsent;
  }
}

export interface PeerClientOptions {
  /** Called for each new connection, so that renewed certificates are used. */
  tls(): PeerTls;
  /** A gateway's `host:port`; null if unknown. */
  resolveAddress(node: string): string | null;
}

export function createPeerClient(options: PeerClientOptions): PeerClient {
  const pool = new SessionPool(options);
  return {
    async request(node, request) {
      const session = pool.getSession(node);
      const { ':path': _, ...headers } = request.headers ?? {};
      const stream = session.request({ ...headers, ':method': request.method, ':path': request.path });
      return exchange(stream, request).catch((error: PeerError) => {
        if (error.code === 'timeout') pool.dropIfDead(session);
        throw error;
      });
    },
    reconnect: () => pool.reconnect(),
    close: () => pool.close(),
  };
}

/** Keeps one connection to each gateway, and replaces it when it has ended or the address has changed. */
class SessionPool {
  readonly #options: PeerClientOptions;
  readonly #sessions = new Map<string, { session: ClientHttp2Session; address: string }>();
  /** Includes replaced connections whose requests have not finished. */
  readonly #openSessions = new Set<ClientHttp2Session>();
  readonly #probedSessions = new WeakSet<ClientHttp2Session>();
  #isClosed = false;

  constructor(options: PeerClientOptions) {
    this.#options = options;
  }

  getSession(node: string): ClientHttp2Session {
    if (this.#isClosed) throw new PeerError('unreachable', 'the client is closed', true);
    const address = this.#options.resolveAddress(node);
    if (!address) throw new PeerError('unknown-node', `no address of ${node}`);
    const existing = this.#sessions.get(node);
    if (existing && existing.address === address && !existing.session.closed && !existing.session.destroyed)
      return existing.session;
    existing?.session.close();
    const session = dial(node, address, this.#options.tls());
    this.#sessions.set(node, { session, address });
    const evict = (): void => {
      if (this.#sessions.get(node)?.session === session) this.#sessions.delete(node);
    };
    session.on('error', evict);
    session.on('goaway', evict);
    session.on('close', evict);
    this.#openSessions.add(session);
    session.on('close', () => this.#openSessions.delete(session));
    return session;
  }

  /** TCP would take up to two minutes to notice that a partition has healed. A new connection notices at once. */
  dropIfDead(session: ClientHttp2Session): void {
    if (session.destroyed || session.closed || this.#probedSessions.has(session)) return;
    this.#probedSessions.add(session);
    const timer = setTimeout(
      () => session.destroy(),
      session.connecting ? CONNECT_TIMEOUT_MS : PING_TIMEOUT_MS,
    ).unref();
    const onAlive = (): void => {
      clearTimeout(timer);
      this.#probedSessions.delete(session);
    };
    if (session.connecting) session.once('connect', onAlive);
    else session.ping(onAlive);
  }

  reconnect(): void {
    for (const { session } of this.#sessions.values()) session.close(); // Closes once its requests have finished.
    this.#sessions.clear();
  }

  close(): void {
    this.#isClosed = true;
    for (const session of this.#openSessions) session.destroy();
    this.#sessions.clear();
  }
}

function dial(node: string, address: string, tls: PeerTls): ClientHttp2Session {
  const [host, port] = splitAddress(address);
  const newest = parseCaBundle(tls.ca).at(-1);
  return connect(`https://${bracketHost(host)}:${port}`, {
    ...tls,
    ...(newest ? { servername: caServerName(newest) } : {}),
    minVersion: 'TLSv1.3',
    ALPNProtocols: ['h2'],
    maxSessionMemory: SESSION_MEMORY_MB,
    settings: { initialWindowSize: WINDOW_BYTES },
    checkServerIdentity: (_host: string, certificate: PeerCertificate) => {
      const certifiedNode = nodeIdFromCertificate(new X509Certificate(certificate.raw));
      return certifiedNode === node ? undefined : new Error(`${address} is ${certifiedNode}, not ${node}`);
    },
  });
}

/** Splits `host:port`, removing the brackets of an IPv6 address. */
export function splitAddress(address: string): [host: string, port: string] {
  const colonIndex = address.lastIndexOf(':');
  return [address.slice(0, colonIndex).replace(/^\[(.*)\]$/, '$1'), address.slice(colonIndex + 1)];
}

export async function exchange(
  stream: ClientHttp2Stream,
  { body, timeoutMs }: Pick<PeerRequestOptions, 'body' | 'timeoutMs'>,
): Promise<PeerResponse> {
  let timedOut = false;
  const timer = setTimeout(() => {
    timedOut = true;
    stream.close(constants.NGHTTP2_CANCEL);
  }, timeoutMs);
  try {
    const response = readResponse(stream);
    const sent = send(stream, body);
    // A rejection may arrive before the body is fully sent, in which case the rest does not matter.
    sent.catch(() => {});
    return await response;
  } catch (error) {
    if (timedOut) throw new PeerError('timeout', `no answer within ${timeoutMs} ms`, stream.pending);
    throw new PeerError('unreachable', (error as Error).message, stream.pending);
  } finally {
    clearTimeout(timer);
    if (!stream.closed) stream.close(constants.NGHTTP2_NO_ERROR);
  }
}

async function send(stream: ClientHttp2Stream, body: Uint8Array | Readable | undefined): Promise<void> {
  if (body === undefined || body instanceof Uint8Array) stream.end(body);
  else await pipeline(body, stream);
}

function readResponse(stream: ClientHttp2Stream): Promise<PeerResponse> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    let status = 0;
    let headers: Record<string, string> = {};
    stream.on('response', (received) => {
      status = Number(received[':status']);
      headers = Object.fromEntries(Object.entries(received).map(([name, value]) => [name, String(value)]));
    });
    stream.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > RESPONSE_BYTES_MAX) stream.destroy(new Error('the response is too long'));
      else chunks.push(chunk);
    });
    stream.on('end', () => {
      if (status === 0) reject(new Error('the connection was closed'));
      else resolve({ status, headers, body: Buffer.concat(chunks) });
    });
    stream.on('error', reject);
    stream.on('close', () => {
      // Create the error only if needed, because capturing its stack is costly.
      if (!stream.readableEnded) reject(new Error('the connection was closed'));
    });
  });
}
