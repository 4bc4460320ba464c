/**
 * The OCSP listener for clients on the internal network, by POST and GET. It uses plain HTTP, because responses are
 * signed and checking a TLS certificate must not itself require TLS.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Settings } from '#node/platform/config/settings.ts';
import { requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { ocspHeaders, parseGetRequest, REQUEST_BYTES_MAX } from './ocsp-http.ts';
import type { OcspReply } from './ocsp-responder.ts';

const REQUEST_MS = 10_000;
const CONNECTIONS_MAX = 200;

type OcspHandler = (request: Uint8Array) => Promise<OcspReply>;

export async function startOcspListener(
  { address, port, proxyProtocol }: NonNullable<Settings['validate']['ocsp']>,
  handler: OcspHandler,
  log: Log,
): Promise<{ close(): Promise<void> }> {
  const server = createServer({ requestTimeout: REQUEST_MS }, (request, response) => {
    respond(request, response, handler).catch((error: Error) => {
      log.error({ error: error.message }, 'could not answer an OCSP request');
      if (!response.headersSent) response.writeHead(500);
      response.end();
    });
  });
  server.maxConnections = CONNECTIONS_MAX;
  requireProxyProtocol(server, proxyProtocol, log);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, resolve);
  });
  return {
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      await closed;
    },
  };
}

async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  handler: OcspHandler,
): Promise<void> {
  const query = await readRequest(request);
  if (typeof query === 'number') {
    response.writeHead(query, { ...(query === 405 && { allow: 'GET, POST' }), connection: 'close' }).end();
    return;
  }
  const result = await handler(query);
  const headers = ocspHeaders(result, request.method ?? '', Date.now());
  response.writeHead(200, { ...headers, 'content-length': result.response.length });
  response.end(result.response);
}

/** Returns the OCSP request, or the HTTP status for an invalid one. */
async function readRequest(request: IncomingMessage): Promise<Uint8Array | number> {
  if (request.method === 'GET') return parseGetRequest(request.url ?? '') ?? 400;
  if (request.method !== 'POST') return 405;
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > REQUEST_BYTES_MAX) return 413;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
