/** The HTTP calls of the fetch port. Each sends one request and reads the body up to a limit. */
import type { IncomingMessage } from 'node:http';
import type { BlockList } from 'node:net';
import { mayConnect } from './address-guard.ts';
import { bounded } from './bounded.ts';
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

const SILENCE_MS = 30_000;
const NOT_MODIFIED = 304;
/** Values that are safe to send back in a header. */
const VALIDATOR = /^[\x20-\x7e]{1,1000}$/;

export function guardedGet(
  wanted: GetRequest,
  also: BlockList | null,
  settings: HttpSettings = {},
): Promise<FetchResult> {
  const { etag, lastModified } = wanted.validators ?? {};
  const headers = {
    ...(etag && { 'if-none-match': etag }),
    ...(lastModified && { 'if-modified-since': lastModified }),
  };
  return send({ ...wanted, method: 'GET', headers }, 'any', also, settings, async (response) => {
    if (response.statusCode === NOT_MODIFIED && (etag || lastModified)) {
      const validators = { ...wanted.validators, ...validatorsOf(response) };
      return { kind: 'ok', notModified: true, bytes: new Uint8Array(), mediaType: '', validators };
    }
    if (response.statusCode !== 200) return statusFailure(response);
    const end = await bodyOf(response, wanted.bytesMax);
    return end.kind === 'ok' ? { ...end, validators: validatorsOf(response) } : end;
  });
}

export function guardedPost(
  wanted: PostRequest,
  also: BlockList | null,
  settings: HttpSettings = {},
): Promise<FetchResult> {
  return send({ ...wanted, method: 'POST' }, 'moved', also, settings, async (response) => {
    const status = response.statusCode ?? 0;
    return status >= 200 && status < 300 ? bodyOf(response, wanted.bytesMax) : statusFailure(response);
  });
}

/** The whole response, whatever its status. */
export function guardedExchange(
  wanted: ExchangeRequest,
  also: BlockList | null,
  settings: HttpSettings = {},
): Promise<ExchangeResult> {
  return send(wanted, 'no-downgrade', also, settings, async (response) => {
    const end = await bodyOf(response, wanted.bytesMax);
    if (end.kind !== 'ok') return end;
    const headers = Object.fromEntries(
      Object.entries(response.headersDistinct).map(([name, values]) => [name, values ?? []]),
    );
    return { kind: 'ok', status: response.statusCode ?? 0, headers, bytes: end.bytes, ...retryOf(response) };
  });
}

function send<End>(
  wanted: ExchangeRequest,
  usualRedirects: Redirects,
  also: BlockList | null,
  settings: HttpSettings,
  read: (response: IncomingMessage) => Promise<End>,
): Promise<End | FetchFailure> {
  const { redirects = usualRedirects, silenceMs = SILENCE_MS } = wanted;
  return bounded(wanted.timeoutMs, async (signal) => {
    const request = { ...wanted, url: new URL(wanted.url), redirects, silenceMs, signal };
    const response = await sendHttp(request, { ...settings, may: (address) => mayConnect(address, also) });
    return read(response).finally(() => response.destroy());
  });
}

function statusFailure(response: IncomingMessage): FetchFailure {
  const status = response.statusCode ?? 0;
  return { kind: 'failed', detail: `status ${status}`, status, ...retryOf(response) };
}

function retryOf({ headers }: IncomingMessage): { retryAtMs?: number } {
  const retryAtMs = parseRetryAfter(headers['retry-after'], Date.now());
  return retryAtMs === null ? {} : { retryAtMs };
}

function validatorsOf({ headers }: IncomingMessage): GetRequest['validators'] & object {
  const { etag = '', 'last-modified': lastModified = '' } = headers;
  return { ...(VALIDATOR.test(etag) && { etag }), ...(VALIDATOR.test(lastModified) && { lastModified }) };
}

async function bodyOf(response: IncomingMessage, bytesMax: number): Promise<FetchResult> {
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
