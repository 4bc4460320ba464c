/**
 * Sends lookups to key sources. A server that fails gets no requests for a minute, or until its `Retry-After`; meanwhile
 * lookups report that failure immediately.
 */

import type { KeySource } from '#domain/pki/partners/key-search.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { computeRetryTime } from '#node/platform/fetch/retry-after.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { BoundedMap } from './bounded-map.ts';
import { type LookupResult, splitAddress } from './lookup-result.ts';
import { querySource } from './sources.ts';
import { type OutagePorts, wkdWithOutageDetection } from './wkd-outages.ts';

const REQUEST_MS = 60_000; // Longer than a message waits: a slow server's response serves the next attempt.

export interface SourcePorts extends OutagePorts {
  readonly models: Pick<ReadModels, 'keySearch' | 'keyAssignments' | 'partnerKeys'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
}

interface Pause {
  readonly untilMs: number;
  readonly failure: Exclude<LookupResult, { kind: 'success' }>;
}

export class SourceClient {
  readonly #ports: SourcePorts;
  readonly #queryWkd: ReturnType<typeof wkdWithOutageDetection>;
  readonly #paused = new BoundedMap<Pause>();

  constructor(ports: SourcePorts) {
    this.#ports = ports;
    this.#queryWkd = wkdWithOutageDetection(ports);
  }

  /** Whether the server for this address has failed and not recovered since, even if its pause is over. */
  isFailing(source: KeySource, address: string): boolean {
    return this.#paused.has(serverKey(source, address));
  }

  /** One request, unless the server is paused. Key servers limit lookups by address and by fingerprint separately. */
  async request(source: KeySource, address: string, fingerprint?: string): Promise<LookupResult> {
    const server = serverKey(source, address);
    const rateLimitKey = fingerprint ? `${server}\nby fingerprint` : server;
    const pause = this.#paused.get(rateLimitKey);
    if (pause && pause.untilMs > this.#ports.nowMs()) return { ...pause.failure, retryAtMs: pause.untilMs };
    const { models, fetch, keys } = this.#ports;
    const { waitMs } = models.keySearch.search;
    const lookup = { fetch, address, fingerprint, timeoutMs: REQUEST_MS };
    const query = source.kind === 'wkd' ? this.#queryWkd(lookup) : querySource(source, keys, lookup);
    const running = query.catch(
      (error: Error): LookupResult => ({ kind: 'unavailable', reason: error.message }),
    );
    if ((await withTimeout(running, waitMs)) === null)
      this.#updatePause(rateLimitKey, { kind: 'unavailable', reason: `no answer within ${waitMs} ms` });
    const response = await running;
    this.#updatePause(rateLimitKey, response);
    return response;
  }

  #updatePause(rateLimitKey: string, response: LookupResult): void {
    // Requests that were already in flight do not cancel a `Retry-After`.
    const pause = this.#paused.get(rateLimitKey);
    if (pause?.failure.retryAtMs !== undefined && pause.untilMs > this.#ports.nowMs()) return;
    if (response.kind === 'unavailable' && !response.isRequestSpecific)
      this.#paused.set(rateLimitKey, {
        untilMs: computeRetryTime(this.#ports.nowMs(), response.retryAtMs),
        failure: response,
      });
    else this.#paused.delete(rateLimitKey);
  }
}

/** WKD and DANE use a different server for each domain. */
const serverKey = ({ name, kind }: KeySource, address: string): string =>
  kind === 'wkd' || kind === 'dane' ? `${name}\n${splitAddress(address).domain}` : name;
