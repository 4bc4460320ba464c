/**
 * Calls a cloud directory's JSON API through `fetch`: obtains and renews the access token, waits when throttled, and
 * retries transient failures. Any other failure throws `CloudFailure` and ends the whole read, so a partial result is never
 * used.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { Lock } from '#domain/kernel/lock.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ExchangeRequest, FetchPort } from '#node/platform/fetch/port.ts';
import { parseRetryAfter } from '#node/platform/fetch/retry-after.ts';
import {
  type ApiResponse,
  CloudFailure,
  parseJson,
  sanitiseProviderText,
} from '#node/platform/oauth/cloud-response.ts';
import {
  type AccessToken,
  buildTokenRequest,
  type OAuthClient,
  parseTokenResponse,
} from '#node/platform/oauth/token-request.ts';
import { concurrencyLimit } from '#node/platform/runtime/concurrency-limit.ts';

const CONCURRENT_REQUESTS_MAX = 4;
const REQUEST_TIMEOUT_MS = 60_000;
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024; // A batch of twenty pages.
const ATTEMPTS_MAX = 7; // The pauses add up to 63 seconds, and Google's quota is per minute.
const FAILED_CONNECTIONS_MAX = 3; // Attempts that get no response at all.
const PAUSE_MS_MAX = 3 * MINUTE_MS; // Other directories wait for this one. A longer pause ends the read.
const READ_MS_MAX = 60 * MINUTE_MS;

export interface CloudPorts {
  readonly fetch: Pick<FetchPort, 'exchange'>;
  readonly nowMs: () => number;
  /** Defaults to a timer. */
  readonly pause?: (ms: number) => Promise<void>;
}

/** The provider-specific parts of the protocol. */
export interface CloudProtocol extends OAuthClient {
  readonly apiUrl: string;
  /** What to grant when the API responds with 403. */
  readonly permissionAdvice: string;
}

export interface CloudApi {
  /** `url` is absolute, or a path. Returns status 200 or an `expected` one; anything else throws. */
  call(url: string, options?: { body?: object; expected?: readonly number[] }): Promise<ApiResponse>;
  /** Delays all further calls as a `Retry-After` field asks. */
  backOff(retryAfter: string | undefined): void;
  /** Fails the calls that are still waiting. */
  close(): void;
}

const apiErrorSchema = z.object({
  error: z.object({
    message: z.string().default(''),
    errors: z.array(z.object({ reason: z.string().default('') })).default([]),
  }),
});

/** Google reports most of its rate limits as 403. */
const isThrottled = ({ status, body }: ApiResponse): boolean =>
  status === 429 ||
  (status === 403 &&
    (apiErrorSchema.safeParse(body).data?.error.errors ?? []).some(({ reason }) =>
      /(?:limit|quota)Exceeded$/i.test(reason),
    ));

export interface CloudApiOptions {
  /** PEM, or null for the public CAs. */
  readonly authority: string | null;
  /** False for a connection test, which reports the first failure. */
  readonly shouldRetry: boolean;
}

/** Creates a client for one read of the directory. */
export function createCloudApi(
  { fetch, nowMs, pause = sleep }: CloudPorts,
  protocol: CloudProtocol,
  { authority, shouldRetry }: CloudApiOptions,
): CloudApi {
  const deadlineMs = nowMs() + READ_MS_MAX;
  const limitConcurrency = concurrencyLimit(CONCURRENT_REQUESTS_MAX);
  const tokenLock = new Lock();
  let backoffDone: Promise<unknown> = Promise.resolve();
  let token: AccessToken | null = null;
  let isClosed = false;

  function backOff(retryAfter: string | undefined, attempt = 1): void {
    const retryAtMs = parseRetryAfter(retryAfter, nowMs());
    const ms = retryAtMs === null ? 1000 * 2 ** (attempt - 1) : Math.max(0, retryAtMs - nowMs());
    if (ms > PAUSE_MS_MAX) {
      const message = `the provider is throttling requests and asks to wait ${Math.round(ms / MINUTE_MS)} minutes`;
      throw new CloudFailure('throttled', message, nowMs() + ms);
    }
    backoffDone = Promise.all([backoffDone, pause(ms)]);
  }

  type Request = Pick<ExchangeRequest, 'method' | 'headers' | 'body'>;

  /** One attempt, after any pause that the provider has asked for. */
  async function exchange(url: string, buildRequest: () => Promise<Request>) {
    await backoffDone;
    if (isClosed) throw new CloudFailure('other', 'the read has ended');
    if (nowMs() > deadlineMs) throw new CloudFailure('other', 'reading took more than an hour: set a filter');
    return fetch.exchange({
      url,
      redirects: 'none',
      timeoutMs: REQUEST_TIMEOUT_MS,
      bytesMax: RESPONSE_BYTES_MAX,
      ...(authority !== null && { trust: authority }),
      ...(await buildRequest()),
    });
  }

  /** `buildRequest` is called for each attempt, because a token or an assertion may expire during a pause. */
  async function send(url: string, buildRequest: () => Promise<Request>): Promise<ApiResponse> {
    let failedConnections = 0;
    for (let attempt = 1; ; attempt += 1) {
      const result = await exchange(url, buildRequest);
      if (result.kind !== 'ok') {
        const isTransient = result.kind === 'timeout' || result.kind === 'failed';
        failedConnections += 1;
        if (!shouldRetry || !isTransient || failedConnections >= FAILED_CONNECTIONS_MAX)
          throw new CloudFailure(result, `${new URL(url).host}: ${result.detail}`);
        backOff(undefined, attempt);
        continue;
      }
      const response = { status: result.status, body: parseJson(result.bytes) };
      const isLastAttempt = !shouldRetry || attempt >= ATTEMPTS_MAX;
      if (isThrottled(response)) {
        if (isLastAttempt) throw new CloudFailure('throttled', 'the provider is throttling requests');
      } else if (response.status < 500 || isLastAttempt) return response;
      backOff(result.headers['retry-after']?.[0], attempt);
    }
  }

  const getAccessToken = (): Promise<string> =>
    tokenLock.run(async () => {
      if (token && nowMs() < token.renewAtMs) return token.text;
      const response = await send(protocol.tokenUrl, async () => buildTokenRequest(protocol, nowMs()));
      token = parseTokenResponse(protocol, response, nowMs());
      return token.text;
    });

  const call: CloudApi['call'] = async (link, { body, expected = [] } = {}) => {
    const url = URL.parse(link, protocol.apiUrl);
    if (url?.origin !== protocol.apiUrl)
      throw new CloudFailure('other', 'the link to the next page leads to another server');
    let usedToken = '';
    const buildRequest = async (): Promise<Request> => {
      usedToken = await getAccessToken();
      const headers = { authorization: `Bearer ${usedToken}`, accept: 'application/json' };
      if (body === undefined) return { method: 'GET', headers };
      const json = Buffer.from(JSON.stringify(body));
      return { method: 'POST', headers: { ...headers, 'content-type': 'application/json' }, body: json };
    };
    let response = await send(url.href, buildRequest);
    // A token can be revoked before it expires.
    if (response.status === 401) {
      if (token?.text === usedToken) token = null;
      response = await send(url.href, buildRequest);
    }
    const { status } = response;
    if (status === 200 || expected.includes(status)) return response;
    const message = sanitiseProviderText(apiErrorSchema.safeParse(response.body).data?.error.message ?? '');
    const detail = `status ${status} for ${url.pathname}${message && `: ${message}`}`;
    if (status !== 401 && status !== 403) throw new CloudFailure('other', detail);
    throw new CloudFailure('permission', `access is denied: ${protocol.permissionAdvice} (${detail})`);
  };

  return {
    backOff,
    call: (url, options) => limitConcurrency(() => call(url, options)),
    close() {
      isClosed = true;
    },
  };
}

const ITEMS_MAX = 200_000; // As for LDAP.

export interface Page<T> {
  readonly items: readonly T[];
  /** The URL of the next page. */
  readonly next: string | undefined;
}

/** Reads from `firstPage` to the last page. A page may be empty without being the last. */
export async function readAllPages<T>(
  firstPage: Page<T>,
  fetchPage: (url: string) => Promise<Page<T>>,
): Promise<T[]> {
  const items = [...firstPage.items];
  const seen = new Set<string>();
  for (let { next } = firstPage; next !== undefined; ) {
    if (seen.has(next)) throw new CloudFailure('other', 'the provider returns the same page again');
    seen.add(next);
    const page = await fetchPage(next);
    for (const item of page.items) items.push(item);
    if (items.length > ITEMS_MAX)
      throw new CloudFailure('other', `more than ${ITEMS_MAX} entries: set a filter`);
    next = page.next;
  }
  return items;
}
