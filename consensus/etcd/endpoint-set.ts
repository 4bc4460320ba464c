/**
 * The etcd endpoints, nearest first, with failover between them.
 *
 * A call that was definitely not applied is retried on the next member until it times out. A write that may have been
 * applied is never resent here: the caller must check the outcome first.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorumError } from '../key-value-quorum.ts';
import { type ClientCredentials, Endpoint } from './endpoint.ts';
import type { Method } from './method.ts';

/** Pause after all members have failed. An election takes about a second. */
const RETRY_PAUSE_MS = 100;
/** Timeout for one member before the next is tried. Well above the fsync time of a slow disk. */
const ATTEMPT_TIMEOUT_MS = 1_500;
/** An attempt with less time left than this could only end as `unclear`. */
const ATTEMPT_MS_MIN = 50;

export interface FailoverOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** `write` must not be sent twice, `idempotent` may be, and `read` changes nothing. */
  readonly kind: 'write' | 'idempotent' | 'read';
}

export class EndpointSet {
  #endpoints: readonly Endpoint[];
  #closed = false;

  /** Each address is `host:port`. */
  constructor(addresses: readonly string[], credentials: ClientCredentials) {
    this.#endpoints = addresses.map((address) => new Endpoint(address, credentials));
  }

  /** Uses these credentials for new calls. Calls in flight finish on their existing connections. */
  updateCredentials(credentials: ClientCredentials): void {
    if (this.#closed) return;
    const previous = this.#endpoints;
    this.#endpoints = previous.map(({ address }) => new Endpoint(address, credentials));
    for (const endpoint of previous) endpoint.close();
  }

  call<Q, R>(method: Method<Q, R>, request: Q, options: FailoverOptions): Promise<R> {
    return this.attempt(options, (endpoint, timeoutMs) =>
      endpoint.unary(method, request, { timeoutMs, ...(options.signal ? { signal: options.signal } : {}) }),
    );
  }

  /** Calls `send` for each member in turn until one responds. Rejects with a QuorumError or whatever `send` threw. */
  async attempt<R>(
    options: FailoverOptions,
    send: (endpoint: Endpoint, timeoutMs: number) => Promise<R>,
  ): Promise<R> {
    const { timeoutMs, signal, kind } = options;
    const deadlineMs = performance.now() + timeoutMs;
    let mayBeApplied = false;
    let lastError: QuorumError | null = null;
    for (;;) {
      for (const endpoint of this.#healthyFirst()) {
        const remainingMs = deadlineMs - performance.now();
        if (!this.#mayAttempt(remainingMs, { isRetry: lastError !== null, signal }))
          throw finalError(lastError, mayBeApplied);
        try {
          return await send(endpoint, attemptTimeoutMs(kind, remainingMs));
        } catch (error) {
          lastError = recordFailure(endpoint, error, signal);
          if (lastError.code === 'unclear' && kind === 'write') throw lastError;
          mayBeApplied ||= lastError.code === 'unclear' && kind === 'idempotent';
        }
      }
      const remainingMs = deadlineMs - performance.now();
      if (remainingMs > 0) await sleep(Math.min(RETRY_PAUSE_MS, remainingMs));
    }
  }

  /** A call in flight ends as soon as its member responds. */
  close(): void {
    this.#closed = true;
    for (const endpoint of this.#endpoints) endpoint.close();
  }

  #mayAttempt(
    remainingMs: number,
    { isRetry, signal }: { isRetry: boolean; signal: AbortSignal | undefined },
  ): boolean {
    const isCancelled = this.#closed || signal?.aborted === true;
    return !isCancelled && remainingMs > (isRetry ? ATTEMPT_MS_MIN : 0);
  }

  #healthyFirst(): Endpoint[] {
    return [
      ...this.#endpoints.filter((endpoint) => !endpoint.failing),
      ...this.#endpoints.filter((endpoint) => endpoint.failing),
    ];
  }
}

/** Replaces gRPC and etcd error messages with ones that an operator can act on. */
const OPERATOR_MESSAGES: readonly (readonly [RegExp, string])[] = [
  [
    /^No connection established.*(?:certificate|SSL|TLS|alert)/is,
    'TLS handshake failed: one side does not trust the certificate of the other',
  ],
  [/^No connection established.*ECONNREFUSED/s, 'connection refused'],
  [/^(?:No connection established|no connection)/, 'cannot be reached'],
  [/^(?:Deadline exceeded|etcdserver: request timed out)/, 'did not answer in time'],
  [/^(?:Connection dropped|Received RST_STREAM|read ECONNRESET)/, 'connection lost'],
  [/^etcdserver: no leader/, 'cannot reach a majority of the voters'],
];

function describeFailure(address: string, message: string): string {
  const text = message.startsWith(`${address}: `) ? message.slice(address.length + 2) : message;
  const known = OPERATOR_MESSAGES.find(([pattern]) => pattern.test(text));
  return `${address}: ${known?.[1] ?? text.replace(/^etcdserver: /, '')}`;
}

/** A write gets all the time that is left, because it cannot be repeated at another member. */
const attemptTimeoutMs = (kind: FailoverOptions['kind'], remainingMs: number): number =>
  kind === 'write' ? remainingMs : Math.min(remainingMs, ATTEMPT_TIMEOUT_MS);

const isTransient = (error: unknown): error is QuorumError =>
  error instanceof QuorumError && (error.code === 'unavailable' || error.code === 'unclear');

/** Marks the member as failing, and returns the error with its address. Rethrows an error that is not transient. */
function recordFailure(endpoint: Endpoint, error: unknown, signal: AbortSignal | undefined): QuorumError {
  if (!isTransient(error)) throw error;
  if (!signal?.aborted) endpoint.markFailing();
  return new QuorumError(error.code, describeFailure(endpoint.address, error.message));
}

function finalError(lastError: QuorumError | null, mayBeApplied: boolean): QuorumError {
  return new QuorumError(
    mayBeApplied ? 'unclear' : 'unavailable',
    lastError?.message ?? 'no member was contacted',
  );
}
