/**
 * Server for the other gateways: HTTP/2 over TLS 1.3, with gateway CA certificates on both sides.
 *
 * A request must carry a current member's certificate or go to an open route. Anything else is rejected before its body
 * is read, including a removed gateway as soon as its removal is known here. It responds with 401 without a member's
 * certificate, 404 for an unknown route, and 500 without details for an internal error.
 */
import {
  createSecureServer,
  type Http2SecureServer,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type Http2Session,
} from 'node:http2';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createSecureContext, type TLSSocket } from 'node:tls';
import type { Log } from '#node/platform/runtime/log.ts';
import { findIssuerInBundle, nodeIdFromCertificate } from './peer-identity.ts';
import type { PeerReply, PeerRoute } from './peer-route.ts';

/** Node's default of 10 MB kills large parallel PUTs with ENHANCE_YOUR_CALM. */
export const SESSION_MEMORY_MB = 512;
const HANDSHAKE_TIMEOUT_MS = 10_000;
export const WINDOW_BYTES = 4 * 1024 * 1024; // Fits a typical message without a round trip. The default of 64 KB needs many.

export interface PeerTls {
  /** PEM: our certificate, our key and the trusted gateway CA certificates. */
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

export interface PeerServerOptions {
  readonly address: string;
  readonly port: number;
  /** Called for each connection, so that renewed certificates and CAs are used. */
  tls(): PeerTls;
  /** Our certificates from retired CAs, by server name, each as PEM with its CA. For clients that trust nothing newer. */
  formerCertificates(): ReadonlyMap<string, string>;
  readonly routes: readonly PeerRoute[];
  isMember(node: string): boolean;
  readonly log: Log;
}

export interface PeerServer {
  readonly port: number;
  /** Closes connections whose client certificate is from a CA that is no longer trusted. */
  closeUntrustedSessions(): void;
  close(): Promise<void>;
}

export async function startPeerServer(options: PeerServerOptions): Promise<PeerServer> {
  let currentTls = options.tls();
  const server = createSecureServer({
    ...currentTls,
    SNICallback(servername, done) {
      const cert = options.formerCertificates().get(servername);
      if (cert === undefined) done(null, undefined);
      else done(null, createSecureContext({ ...currentTls, cert, minVersion: 'TLSv1.3' }));
    },
    requestCert: true,
    rejectUnauthorized: false, // Joining gateways have no certificate yet. All but the open routes check `authorized`.
    minVersion: 'TLSv1.3',
    maxSessionMemory: SESSION_MEMORY_MB,
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    settings: { initialWindowSize: WINDOW_BYTES },
  });
  const reloadTls = (): void => {
    const tls = options.tls();
    if (tls.cert === currentTls.cert && tls.ca === currentTls.ca) return;
    currentTls = tls;
    server.setSecureContext({ ...tls, minVersion: 'TLSv1.3' });
  };
  server.prependListener('connection', reloadTls); // Runs before the handshake starts.
  /** Includes those that are still in the handshake, and so have no session. */
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
  });
  const sessions = new Set<Http2Session>();
  server.on('session', (session) => {
    sessions.add(session);
    session.on('close', () => sessions.delete(session));
    session.on('error', () => {}); // Its streams fail with their own errors.
  });
  server.on('tlsClientError', () => {});
  server.on('request', (request, response) => void serve(request, response, options));
  const port = await listen(server, options);
  return {
    port,
    closeUntrustedSessions() {
      reloadTls();
      for (const session of sessions) {
        const presented = (session.socket as TLSSocket | undefined)?.getPeerX509Certificate();
        if (presented && !findIssuerInBundle(currentTls.ca, presented)) session.destroy();
      }
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const session of sessions) session.destroy();
        for (const socket of sockets) socket.destroy();
      }),
  };
}

function listen(server: Http2SecureServer, { address, port }: PeerServerOptions): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, () => resolve((server.address() as { port: number }).port));
  });
}

async function serve(
  request: Http2ServerRequest,
  response: Http2ServerResponse,
  options: PeerServerOptions,
): Promise<void> {
  const { log, routes } = options;
  request.on('error', () => {}); // The peer disconnected. The handler's read of the body fails by itself.
  try {
    const url = new URL(request.url, 'https://peer');
    const [prefix = '', ...path] = url.pathname.slice(1).split('/').map(decodeURIComponent);
    const route = routes.find(
      (candidate) => candidate.prefix === prefix && candidate.method === request.method,
    );
    const from = route?.open ? '' : authenticateMember(request, options);
    if (from === null) return await reply(response, { status: 401 });
    if (!route) return await reply(response, { status: 404 });
    const { headers } = request;
    const body: Readable = request;
    await reply(response, await route.handle({ from, path, query: url.searchParams, headers, body }));
  } catch (error) {
    if (response.stream?.destroyed) return; // The peer has disconnected.
    log.error({ path: request.url.split('?')[0], error: (error as Error).message }, 'peer request failed');
    if (response.headersSent) response.stream.close();
    else await reply(response, { status: 500 }).catch(() => {});
  }
}

/** Cached, because a connection's certificate cannot change after the handshake. */
const nodeBySession = new WeakMap<Http2Session, string | null>();

/** Returns null unless TLS has verified a gateway CA certificate that names a current member. */
function authenticateMember(
  { stream: { session } }: Http2ServerRequest,
  { isMember }: PeerServerOptions,
): string | null {
  if (!session) return null;
  let node = nodeBySession.get(session);
  if (node === undefined) {
    const socket = session.socket as TLSSocket | undefined;
    node = socket?.authorized ? nodeIdFromCertificate(socket.getPeerX509Certificate()) : null;
    nodeBySession.set(session, node);
  }
  return node !== null && isMember(node) ? node : null;
}

async function reply(response: Http2ServerResponse, { status, headers, body }: PeerReply): Promise<void> {
  response.writeHead(status, headers ?? {});
  if (body === undefined || body instanceof Uint8Array) {
    // Node ends a 204 with its headers. Even an empty body would then raise an error, whose stack is costly.
    if (body === undefined) response.end();
    else response.end(body);
    return;
  }
  await pipeline(Readable.from(body), response.stream);
}
