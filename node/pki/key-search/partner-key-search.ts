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
  response: Promise<LookupResult> | null;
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

export function createPartnerKeySearch(ports: SourcePorts): PartnerKeySearch {
  const { models, nowMs } = ports;
  const cache = new BoundedMap<CacheEntry>();
  const client = new SourceClient(ports);
  const refresher = new KeyRefresher(ports, client);
  /** Servers know an address without its subaddress tag. */
  const baseAddress = (address: string): string =>
    models.keyAssignments.listAddressVariants(address).at(-1) ?? address;
  const searchSettings = () => models.keySearch.search;

  function isDue(source: KeySource, address: string): boolean {
    const previous = cache.get(lookupKey(source.name, address));
    return !previous || previous.untilMs <= nowMs() || previous.response !== null;
  }

  const dueSources = (address: string, methods: readonly SignMethod[]): KeySource[] =>
    selectKeySources(searchSettings(), address, methods).filter((source) => isDue(source, address));

  function startLookup(source: KeySource, address: string): CacheEntry {
    const key = lookupKey(source.name, address);
    const previous = cache.get(key);
    if (previous && previous.untilMs > nowMs()) return previous;
    const response = client.request(source, address).then((result) => {
      entry.summary = describeResult(source.name, result);
      if (result.kind !== 'success') entry.untilMs = computeRetryTime(nowMs(), result.retryAtMs);
      else if (result.incompleteReason) entry.untilMs = computeRetryTime(nowMs());
      else entry.untilMs = nowMs() + (result.noDirectoryReason ? NO_DIRECTORY_MS : CACHE_MS);
      if (isComplete(result) && !hasKeys(result)) entry.response = null;
      return result;
    });
    const entry: CacheEntry = {
      untilMs: nowMs() + CACHE_MS,
      response,
      summary: reason('lookup.pending', { source: source.name }),
      keysDigest: previous?.keysDigest ?? '',
    };
    cache.set(key, entry);
    return entry;
  }

  return {
    listDueSources: (recipient, methods) =>
      dueSources(baseAddress(recipient), methods).map(({ name }) => name),
    refresh: async (fingerprint, addresses) => refresher.refresh(fingerprint, addresses.map(baseAddress)),
    async query(name, recipient, timeoutMs) {
      const address = baseAddress(recipient);
      const source = searchSettings().sources.find((item) => item.name === name);
      if (!source) return { kind: 'refused', reason: 'the source has been removed' };
      const entry = startLookup(source, address);
      if (!entry.response) return NOT_FOUND; // Another message has used the result meanwhile.
      const waitMs = client.isFailing(source, address) ? Math.min(timeoutMs, RETRY_WAIT_MS) : timeoutMs;
      const response = await withTimeout(entry.response, waitMs, () => ({
        kind: 'unavailable',
        reason: 'no answer in time',
      }));
      if (response.kind === 'success') entry.keysDigest = digestKeys(response);
      return response;
    },
    markUsed(name, recipient, problem) {
      const entry = cache.get(lookupKey(name, baseAddress(recipient)));
      // Keep a failure or a new request that has replaced the result meanwhile.
      if (entry?.summary.code !== 'lookup.found') return;
      entry.response = null;
      if (problem === undefined) return;
      const failure = { kind: 'unavailable', reason: problem } as const;
      entry.response = Promise.resolve(failure);
      entry.summary = describeResult(name, failure);
      entry.untilMs = computeRetryTime(nowMs());
      entry.keysDigest = ''; // The same response must be read again, or it would pass as "no key".
    },
    getSummary(recipient) {
      const address = baseAddress(recipient);
      return joinReasons(
        searchSettings().sources.flatMap(({ name }) => cache.get(lookupKey(name, address))?.summary ?? []),
      );
    },
    async hasNewKeys(recipient, methods) {
      const address = baseAddress(recipient);
      const lookups = dueSources(address, methods).map(async (source) => {
        const entry = startLookup(source, address);
        const response = entry.response && (await withTimeout(entry.response, searchSettings().waitMs));
        const isNew = response !== null && hasKeys(response) && digestKeys(response) !== entry.keysDigest;
        if (!isNew && response && isComplete(response)) entry.response = null;
        return isNew;
      });
      return (await Promise.all(lookups)).some(Boolean);
    },
  };
}

const hasKeys = (response: LookupResult): boolean =>
  response.kind === 'success' && response.found.certificates.length + response.found.openPgp.length > 0;

const isComplete = (response: LookupResult): boolean =>
  response.kind === 'success' && !response.incompleteReason;

function describeResult(source: string, response: LookupResult): Message {
  if (response.kind !== 'success') return reason('lookup.failed', { source, detail: response.reason });
  if (response.incompleteReason)
    return reason('lookup.incomplete', { source, detail: response.incompleteReason });
  if (hasKeys(response)) return reason('lookup.found', { source });
  return response.noDirectoryReason
    ? reason('lookup.notFoundBecause', { source, detail: response.noDirectoryReason })
    : reason('lookup.notFound', { source });
}
