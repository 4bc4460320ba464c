/**
 * An HTTP client for one webmail server, with keep-alive connections. An idle gateway keeps one open.
 *
 * Rejects with `ServerError`, whose `kind` tells an operator what to do. Responses are untrusted and only validated for
 * shape.
 */

import { Agent, type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { TLSSocket } from 'node:tls';
import { TIME_HEADER } from '#node/partners/webmail/protocol/gateway-time.ts';
import { LINK_ROUTES, type LinkPort, type SealedContent } from '#node/partners/webmail/protocol/link-port.ts';
import { httpClientStream } from '#node/platform/http/client-stream.ts';
import { type Client, portClient } from '#node/platform/ipc/port.ts';
import type { WebmailProblem, WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { upgradeToPinnedTls, WrongServerError } from './webmail-tls.ts';

const CONNECT_TIMEOUT_MS = 10_000;
const RESPONSE_TIMEOUT_MS = 40_000; // An idle timeout. A long poll takes 25 s.
/** The errors on a keep-alive connection that the server has closed. */
const STALE_SOCKET_CODES = new Set(['ECONNRESET', 'EPIPE']);
const JSON_BYTES_MAX = 32 * 1024 * 1024;
const ERROR_TEXT_CHARS_MAX = 200;

/** Connects to one of the host's addresses that is not in `excludedServers`. Rejects if there is none. */
export type DialServer = (
  host: string,
  port: number,
  options: { readonly connectTimeoutMs: number; readonly excludedServers: readonly string[] },
) => Promise<{ readonly socket: Socket; readonly server: string }>;

/** `kind` is `away` if the server is unreachable, and `another` if its certificate is not the pinned one. */
export class ServerError extends Error {
  readonly kind: WebmailProblem;
  readonly status: number;
  constructor(kind: WebmailProblem, text: string, status = 0) {
    super(text);
    this.kind = kind;
    this.status = status;
  }
}

const PROBLEM_BY_STATUS: Readonly<Record<number, WebmailProblem>> = {
  403: 'unknown',
  409: 'unknown',
  507: 'full',
};

interface LinkRequest {
  readonly params?: Readonly<Record<string, string>>;
  readonly query?: Record<string, string>;
  readonly body?: object;
  readonly content?: SealedContent;
}

export interface ServerClient extends Client<LinkPort> {
  readonly route: WebmailRoute;
  close(): void;
}

export function createServerClient(route: WebmailRoute, dial: DialServer): ServerClient {
  const transport = new HttpTransport(route, dial);
  return {
    ...portClient<LinkPort>(LINK_ROUTES, (name: keyof LinkPort, linkRequest: LinkRequest | null) =>
      transport.call(name, linkRequest),
    ),
    route,
    close: () => transport.close(),
  };
}

class HttpTransport {
  // No socket limit: queued requests would wait forever if a connection failed.
  readonly #agent = new Agent({ keepAlive: true });
  #isClosed = false;

  constructor(route: WebmailRoute, dial: DialServer) {
    this.#agent.createConnection = (_options, callback) => {
      connectPinned(route, dial).then(
        (socket) => callback?.(null, httpClientStream(socket)),
        (error: Error) => callback?.(error, undefined as never),
      );
      return undefined;
    };
  }

  async call(name: keyof LinkPort, linkRequest: LinkRequest | null): Promise<unknown> {
    const { method, path, response } = LINK_ROUTES[name];
    const { body, content = null, ...address } = linkRequest ?? {};
    const payload = body ? Buffer.from(JSON.stringify(body)) : content;
    const result = await this.#sendOrThrow(method, requestTarget(path, address), payload);
    if (response === 'empty') {
      result.resume();
      return undefined;
    }
    if (response === 'content')
      return { octets: result, sizeBytes: Number(result.headers['content-length'] ?? 0) };
    const text = await readBodyText(result);
    try {
      return response.parse(JSON.parse(text));
    } catch {
      throw new ServerError('other', 'invalid response');
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }

  async #sendOrThrow(
    method: string,
    path: string,
    content: Buffer | SealedContent | null,
  ): Promise<IncomingMessage> {
    const response = await this.#send(method, path, content);
    const { statusCode = 0 } = response;
    if (statusCode === 200 || statusCode === 204) return response;
    const text = (await readBodyText(response)).trim().slice(0, ERROR_TEXT_CHARS_MAX);
    throw new ServerError(
      PROBLEM_BY_STATUS[statusCode] ?? 'other',
      text || `HTTP status ${statusCode}`,
      statusCode,
    );
  }

  #send(method: string, path: string, content: Buffer | SealedContent | null): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const headers = { [TIME_HEADER]: Date.now() };
      const httpRequest = request({
        agent: this.#agent,
        method,
        path,
        headers,
        timeout: RESPONSE_TIMEOUT_MS,
      });
      httpRequest.once('response', resolve);
      httpRequest.on('error', (error: Error) => {
        const isRetryable =
          !this.#isClosed && httpRequest.reusedSocket && (content === null || Buffer.isBuffer(content));
        // The server has just closed the keep-alive connection.
        if (isRetryable && STALE_SOCKET_CODES.has((error as NodeJS.ErrnoException).code ?? ''))
          this.#send(method, path, content).then(resolve, reject);
        else reject(error instanceof ServerError ? error : new ServerError('away', error.message));
      });
      httpRequest.once('timeout', () => httpRequest.destroy(new Error('no answer in time')));
      if (content === null) httpRequest.end();
      else if (Buffer.isBuffer(content)) {
        httpRequest.setHeader('content-type', 'application/json');
        httpRequest.end(content);
      } else {
        httpRequest.setHeader('content-type', 'application/octet-stream');
        httpRequest.setHeader('content-length', content.sizeBytes);
        pipeline(content.octets, httpRequest).catch((error: Error) => httpRequest.destroy(error));
      }
    });
  }
}

function requestTarget(pattern: string, { params = {}, query }: LinkRequest): string {
  const path = pattern.replace(/:(\w+)/g, (_, name: string) => encodeURIComponent(params[name] ?? ''));
  return query ? `${path}?${new URLSearchParams(query)}` : path;
}

/** Connects to the first address at which the expected server answers. */
async function connectPinned(route: WebmailRoute, dial: DialServer): Promise<TLSSocket> {
  const excludedServers: string[] = [];
  let lastError: ServerError | null = null;
  for (;;) {
    const options = { connectTimeoutMs: CONNECT_TIMEOUT_MS, excludedServers };
    const { socket, server } = await dial(route.host, route.port, options).catch((error: Error) => {
      throw lastError ?? new ServerError('away', error.message);
    });
    try {
      return await upgradeToPinnedTls(socket, route, CONNECT_TIMEOUT_MS);
    } catch (error) {
      const kind = error instanceof WrongServerError ? 'another' : 'away';
      lastError = new ServerError(kind, (error as Error).message);
      excludedServers.push(server);
    }
  }
}

async function readBodyText(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > JSON_BYTES_MAX) throw new ServerError('other', 'the response is too long');
      chunks.push(chunk);
    }
  } catch (error) {
    throw error instanceof ServerError ? error : new ServerError('away', (error as Error).message);
  }
  return Buffer.concat(chunks).toString('utf8');
}
