/** The HTTP calls of the fetch port. Each sends one request and reads the body up to a limit. */
import type { IncomingMessage } from 'node:http';
import type { BlockList } from 'node:net';
import { isAllowedAddress } from './address-guard.ts';
import { type HttpSettings, sendHttp } from './http-client.ts';
import type {
  ExchangeRequest,
  ExchangeResult,
  FetchFailure,
  FetchResult,
  GetRequest,
  PostRequest,
  Redirects,
} from './port.ts';
import { parseRetryAfter } from './retry-after.ts';
import { runWithTimeout } from './run-with-timeout.ts';

const IDLE_TIMEOUT_MS = 30_000;
const NOT_MODIFIED = 304;
/** Values that are safe to send back in a header. */
const VALIDATOR = /^[\x20-\x7e]{1,1000}$/;

export function guardedGet(
  options: GetRequest,
  allowed: BlockList | null,
  settings: HttpSettings = {},
): Promise<FetchResult> {
  const { etag, lastModified } = options.validators ?? {};
  const headers = {
    ...(etag && { 'if-none-match': etag }),
    ...(lastModified && { 'if-modified-since': lastModified }),
  };
  return send({ ...options, method: 'GET', headers }, 'any', allowed, settings, async (response) => {
    if (response.statusCode === NOT_MODIFIED && (etag || lastModified)) {
      const validators = { ...options.validators, ...readValidators(response) };
      return { kind: 'ok', notModified: true, bytes: new Uint8Array(), mediaType: '', validators };
    }
    if (response.statusCode !== 200) return statusFailure(response);
    const result = await readBody(response, options.bytesMax);
    return result.kind === 'ok' ? { ...result, validators: readValidators(response) } : result;
  });
}

export function guardedPost(
  options: PostRequest,
  allowed: BlockList | null,
  settings: HttpSettings = {},
): Promise<FetchResult> {
  return send({ ...options, method: 'POST' }, 'moved', allowed, settings, async (response) => {
    const status = response.statusCode ?? 0;
    return status >= 200 && status < 300 ? readBody(response, options.bytesMax) : statusFailure(response);
  });
}

/** The whole response, whatever its status. */
export function guardedExchange(
  options: ExchangeRequest,
  allowed: BlockList | null,
  settings: HttpSettings = {},
): Promise<ExchangeResult> {
  return send(options, 'no-downgrade', allowed, settings, async (response) => {
    const result = await readBody(response, options.bytesMax);
    if (result.kind !== 'ok') return result;
    const headers = Object.fromEntries(
      Object.entries(response.headersDistinct).map(([name, values]) => [name, values ?? []]),
    );
    const status = response.statusCode ?? 0;
    return { kind: 'ok', status, headers, bytes: result.bytes, ...readRetryAfter(response) };
  });
}

function send<Result>(
  options: ExchangeRequest,
  defaultRedirects: Redirects,
  allowed: BlockList | null,
  settings: HttpSettings,
  read: (response: IncomingMessage) => Promise<Result>,
): Promise<Result | FetchFailure> {
  const { redirects = defaultRedirects, idleTimeoutMs = IDLE_TIMEOUT_MS } = options;
  return runWithTimeout(options.timeoutMs, async (signal) => {
    const request = { ...options, url: new URL(options.url), redirects, idleTimeoutMs, signal };
    const response = await sendHttp(request, {
      ...settings,
      isAllowed: (address) => isAllowedAddress(address, allowed),
    });
    return read(response).finally(() => response.destroy());
  });
}

function statusFailure(response: IncomingMessage): FetchFailure {
  const status = response.statusCode ?? 0;
  return { kind: 'failed', detail: `status ${status}`, status, ...readRetryAfter(response) };
}

function readRetryAfter({ headers }: IncomingMessage): { retryAtMs?: number } {
  const retryAtMs = parseRetryAfter(headers['retry-after'], Date.now());
  return retryAtMs === null ? {} : { retryAtMs };
}

function readValidators({ headers }: IncomingMessage): GetRequest['validators'] & object {
  const { etag = '', 'last-modified': lastModified = '' } = headers;
  return { ...(VALIDATOR.test(etag) && { etag }), ...(VALIDATOR.test(lastModified) && { lastModified }) };
}

async function readBody(response: IncomingMessage, bytesMax: number): Promise<FetchResult> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > bytesMax) return { kind: 'too-large', detail: `more than ${bytesMax} bytes` };
    chunks.push(chunk);
  }
  if (!response.complete) return { kind: 'failed', detail: 'cut off' };
  return { kind: 'ok', bytes: Buffer.concat(chunks), mediaType: response.headers['content-type'] ?? '' };
}
