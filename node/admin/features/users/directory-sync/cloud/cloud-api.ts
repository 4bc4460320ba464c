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

interface CallOptions {
  readonly body?: object;
  readonly expected?: readonly number[];
}

export interface CloudApi {
  /** `url` is absolute, or a path. Returns status 200 or an `expected` one; anything else throws. */
  call(url: string, options?: CallOptions): Promise<ApiResponse>;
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
export const createCloudApi = (
  ports: CloudPorts,
  protocol: CloudProtocol,
  options: CloudApiOptions,
): CloudApi => new CloudClient(ports, protocol, options);

type Request = Pick<ExchangeRequest, 'method' | 'headers' | 'body'>;

class CloudClient implements CloudApi {
  readonly #fetch: CloudPorts['fetch'];
  readonly #nowMs: () => number;
  readonly #pause: (ms: number) => Promise<void>;
  readonly #protocol: CloudProtocol;
  readonly #options: CloudApiOptions;
  readonly #deadlineMs: number;
  readonly #limitConcurrency = concurrencyLimit(CONCURRENT_REQUESTS_MAX);
  readonly #tokenLock = new Lock();
  #backoffDone: Promise<unknown> = Promise.resolve();
  #token: AccessToken | null = null;
  #isClosed = false;

  constructor(
    { fetch, nowMs, pause = sleep }: CloudPorts,
    protocol: CloudProtocol,
    options: CloudApiOptions,
  ) {
    this.#fetch = fetch;
    this.#nowMs = nowMs;
    this.#pause = pause;
    this.#protocol = protocol;
    this.#options = options;
    this.#deadlineMs = nowMs() + READ_MS_MAX;
  }

  call(url: string, options?: CallOptions): Promise<ApiResponse> {
    return this.#limitConcurrency(() => this.#callAuthorised(url, options));
  }

  close(): void {
    this.#isClosed = true;
  }

  backOff(retryAfter: string | undefined, attempt = 1): void {
    const retryAtMs = parseRetryAfter(retryAfter, this.#nowMs());
    const ms = retryAtMs === null ? 1000 * 2 ** (attempt - 1) : Math.max(0, retryAtMs - this.#nowMs());
    if (ms > PAUSE_MS_MAX) {
      const message = `the provider is throttling requests and asks to wait ${Math.round(ms / MINUTE_MS)} minutes`;
      throw new CloudFailure('throttled', message, this.#nowMs() + ms);
    }
    this.#backoffDone = Promise.all([this.#backoffDone, this.#pause(ms)]);
  }

  /** One attempt, after any pause that the provider has asked for. */
  async #exchange(url: string, buildRequest: () => Promise<Request>) {
    await this.#backoffDone;
    if (this.#isClosed) throw new CloudFailure('other', 'the read has ended');
    if (this.#nowMs() > this.#deadlineMs)
      throw new CloudFailure('other', 'reading took more than an hour: set a filter');
    const { authority } = this.#options;
    return this.#fetch.exchange({
      url,
      redirects: 'none',
      timeoutMs: REQUEST_TIMEOUT_MS,
      bytesMax: RESPONSE_BYTES_MAX,
      ...(authority !== null && { trust: authority }),
      ...(await buildRequest()),
    });
  }

  /** `buildRequest` is called for each attempt, because a token or an assertion may expire during a pause. */
  async #send(url: string, buildRequest: () => Promise<Request>): Promise<ApiResponse> {
    let failedConnections = 0;
    for (let attempt = 1; ; attempt += 1) {
      const result = await this.#exchange(url, buildRequest);
      if (result.kind !== 'ok') {
        const isTransient = result.kind === 'timeout' || result.kind === 'failed';
        failedConnections += 1;
        if (!this.#options.shouldRetry || !isTransient || failedConnections >= FAILED_CONNECTIONS_MAX)
          throw new CloudFailure(result, `${new URL(url).host}: ${result.detail}`);
        this.backOff(undefined, attempt);
        continue;
      }
      const response = { status: result.status, body: parseJson(result.bytes) };
      const isLastAttempt = !this.#options.shouldRetry || attempt >= ATTEMPTS_MAX;
      if (isThrottled(response)) {
        if (isLastAttempt) throw new CloudFailure('throttled', 'the provider is throttling requests');
      } else if (response.status < 500 || isLastAttempt) return response;
      this.backOff(result.headers['retry-after']?.[0], attempt);
    }
  }

  #getAccessToken(): Promise<string> {
    return this.#tokenLock.run(async () => {
      if (this.#token && this.#nowMs() < this.#token.renewAtMs) return this.#token.text;
      const response = await this.#send(this.#protocol.tokenUrl, async () =>
        buildTokenRequest(this.#protocol, this.#nowMs()),
      );
      this.#token = parseTokenResponse(this.#protocol, response, this.#nowMs());
      return this.#token.text;
    });
  }

  async #callAuthorised(link: string, { body, expected = [] }: CallOptions = {}): Promise<ApiResponse> {
    const url = URL.parse(link, this.#protocol.apiUrl);
    if (url?.origin !== this.#protocol.apiUrl)
      throw new CloudFailure('other', 'the link to the next page leads to another server');
    let usedToken = '';
    const buildRequest = async (): Promise<Request> => {
      usedToken = await this.#getAccessToken();
      const headers = { authorization: `Bearer ${usedToken}`, accept: 'application/json' };
      if (body === undefined) return { method: 'GET', headers };
      const json = Buffer.from(JSON.stringify(body));
      return { method: 'POST', headers: { ...headers, 'content-type': 'application/json' }, body: json };
    };
    let response = await this.#send(url.href, buildRequest);
    // A token can be revoked before it expires.
    if (response.status === 401) {
      if (this.#token?.text === usedToken) this.#token = null;
      response = await this.#send(url.href, buildRequest);
    }
    const { status } = response;
    if (status === 200 || expected.includes(status)) return response;
    const message = sanitiseProviderText(apiErrorSchema.safeParse(response.body).data?.error.message ?? '');
    const detail = `status ${status} for ${url.pathname}${message && `: ${message}`}`;
    if (status !== 401 && status !== 403) throw new CloudFailure('other', detail);
    throw new CloudFailure('permission', `access is denied: ${this.#protocol.permissionAdvice} (${detail})`);
  }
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
  for (let { next } = firstPage; next !== undefined;) {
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
