/**
 * Looks up unknown keys of external users on key servers and in directories, and caches the results.
 *
 * A result is cached for CACHE_MS. One that arrives too late for its message is kept for the next attempt.
 */

import type { Message } from '#domain/kernel/text/message.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type KeySource, selectKeySources } from '#domain/pki/partners/key-search.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { joinReasons, type Reason, reason } from '#domain/policy/reasons.ts';
import { computeRetryTime } from '#node/platform/fetch/retry-after.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { BoundedMap } from './bounded-map.ts';
import { KeyRefresher, type RefreshedKey } from './key-refresher.ts';
import { digestKeys, type LookupResult, lookupKey, NOT_FOUND } from './lookup-result.ts';
import { SourceClient, type SourcePorts } from './source-client.ts';

const CACHE_MS = HOUR_MS; // A key that a partner publishes on request is found within the hour.
const NO_DIRECTORY_MS = 300_000; // A closed port may be a restart.
const RETRY_WAIT_MS = 2000; // Messages that wait for a failing server must not occupy the workers.

interface CacheEntry {
  /** Until then there is no new request, and an unused result is served. */
  untilMs: number;
  /** In progress, failed, or not used yet. */
  result: Promise<LookupResult> | null;
  /** For the message trace. */
  summary: Message;
  /** A digest of the keys already delivered to a message, to detect unchanged results. */
  keysDigest: string;
}

export interface PartnerKeySearch {
  /** Names of the sources, in order, except those whose recent result has been used. */
  listDueSources(address: string, methods: readonly SignMethod[]): string[];
  /** Fetches a known OpenPGP key from the sources that are due; returns only what has changed since the last time. */
  refresh(fingerprint: string, addresses: readonly string[]): Promise<RefreshedKey[]>;
  /**
   * Returns `unavailable` (a temporary failure) after `timeoutMs`; a late result is kept for the next message.
   * The same result is returned until `markUsed` is called, because a message that is retried needs it again.
   */
  query(source: string, address: string, timeoutMs: number): Promise<LookupResult>;
  /** Call once the result has been recorded or discarded. With a `problem`, it counts as a failed lookup from now on. */
  markUsed(source: string, address: string, problem?: string): void;
  /** A summary of the recent lookups for this address. Empty if there were none. */
  getSummary(address: string): Reason;
  /** For a waiting message: repeats the lookups that are due, and returns true if they found something new. */
  hasNewKeys(address: string, methods: readonly SignMethod[]): Promise<boolean>;
}

export const createPartnerKeySearch = (ports: SourcePorts): PartnerKeySearch => new CachingKeySearch(ports);

class CachingKeySearch implements PartnerKeySearch {
  readonly #models: SourcePorts['models'];
  readonly #nowMs: () => number;
  readonly #cache = new BoundedMap<CacheEntry>();
  readonly #client: SourceClient;
  readonly #refresher: KeyRefresher;

  constructor(ports: SourcePorts) {
    this.#models = ports.models;
    this.#nowMs = ports.nowMs;
    this.#client = new SourceClient(ports);
    this.#refresher = new KeyRefresher(ports, this.#client);
  }

  listDueSources(recipient: string, methods: readonly SignMethod[]): string[] {
    return this.#dueSources(this.#baseAddress(recipient), methods).map(({ name }) => name);
  }

  async refresh(fingerprint: string, recipients: readonly string[]): Promise<RefreshedKey[]> {
    const addresses = recipients.map((recipient) => this.#baseAddress(recipient));
    return this.#refresher.refresh(fingerprint, addresses);
  }

  async query(sourceName: string, recipient: string, timeoutMs: number): Promise<LookupResult> {
    const address = this.#baseAddress(recipient);
    const source = this.#settings.sources.find(({ name }) => name === sourceName);
    if (!source) return { kind: 'refused', reason: 'the source has been removed' };
    const entry = this.#startLookup(source, address);
    if (!entry.result) return NOT_FOUND; // Another message has used the result meanwhile.
    const waitMs = this.#client.isFailing(source, address) ? Math.min(timeoutMs, RETRY_WAIT_MS) : timeoutMs;
    const result = await withTimeout(entry.result, waitMs, () => ({
      kind: 'unavailable',
      reason: 'no answer in time',
    }));
    if (result.kind === 'success') entry.keysDigest = digestKeys(result);
    return result;
  }

  markUsed(sourceName: string, recipient: string, problem?: string): void {
    const entry = this.#cache.get(lookupKey(sourceName, this.#baseAddress(recipient)));
    // Keep a failure or a new request that has replaced the result meanwhile.
    if (entry?.summary.code !== 'lookup.found') return;
    entry.result = null;
    if (problem === undefined) return;
    const failure = { kind: 'unavailable', reason: problem } as const;
    entry.result = Promise.resolve(failure);
    entry.summary = describeResult(sourceName, failure);
    entry.untilMs = computeRetryTime(this.#nowMs());
    entry.keysDigest = ''; // The same result must be read again, or it would pass as "no key".
  }

  getSummary(recipient: string): Reason {
    const address = this.#baseAddress(recipient);
    return joinReasons(
      this.#settings.sources.flatMap(({ name }) => this.#cache.get(lookupKey(name, address))?.summary ?? []),
    );
  }

  async hasNewKeys(recipient: string, methods: readonly SignMethod[]): Promise<boolean> {
    const address = this.#baseAddress(recipient);
    const lookups = this.#dueSources(address, methods).map(async (source) => {
      const entry = this.#startLookup(source, address);
      const result = entry.result && (await withTimeout(entry.result, this.#settings.waitMs));
      const isNew = result !== null && hasKeys(result) && digestKeys(result) !== entry.keysDigest;
      if (!isNew && result && isComplete(result)) entry.result = null;
      return isNew;
    });
    return (await Promise.all(lookups)).some(Boolean);
  }

  get #settings() {
    return this.#models.keySearch.search;
  }

  /** Servers know an address without its subaddress tag. */
  #baseAddress(recipient: string): string {
    return this.#models.keyAssignments.listAddressVariants(recipient).at(-1) ?? recipient;
  }

  #dueSources(address: string, methods: readonly SignMethod[]): KeySource[] {
    return selectKeySources(this.#settings, address, methods).filter((source) => {
      const previous = this.#cache.get(lookupKey(source.name, address));
      return !previous || previous.untilMs <= this.#nowMs() || previous.result !== null;
    });
  }

  #startLookup(source: KeySource, address: string): CacheEntry {
    const key = lookupKey(source.name, address);
    const previous = this.#cache.get(key);
    if (previous && previous.untilMs > this.#nowMs()) return previous;
    const pendingResult = this.#client.request(source, address).then((result) => {
      entry.summary = describeResult(source.name, result);
      entry.untilMs = nextLookupTime(result, this.#nowMs());
      if (isComplete(result) && !hasKeys(result)) entry.result = null;
      return result;
    });
    const entry: CacheEntry = {
      untilMs: this.#nowMs() + CACHE_MS,
      result: pendingResult,
      summary: reason('lookup.pending', { source: source.name }),
      keysDigest: previous?.keysDigest ?? '',
    };
    this.#cache.set(key, entry);
    return entry;
  }
}

function nextLookupTime(result: LookupResult, nowMs: number): number {
  if (result.kind !== 'success') return computeRetryTime(nowMs, result.retryAtMs);
  if (result.incompleteReason) return computeRetryTime(nowMs);
  return nowMs + (result.noDirectoryReason ? NO_DIRECTORY_MS : CACHE_MS);
}

const hasKeys = (result: LookupResult): boolean =>
  result.kind === 'success' && result.found.certificates.length + result.found.openPgp.length > 0;

const isComplete = (result: LookupResult): boolean => result.kind === 'success' && !result.incompleteReason;

function describeResult(source: string, result: LookupResult): Message {
  if (result.kind !== 'success') return reason('lookup.failed', { source, detail: result.reason });
  if (result.incompleteReason)
    return reason('lookup.incomplete', { source, detail: result.incompleteReason });
  if (hasKeys(result)) return reason('lookup.found', { source });
  return result.noDirectoryReason
    ? reason('lookup.notFoundBecause', { source, detail: result.noDirectoryReason })
    : reason('lookup.notFound', { source });
}
