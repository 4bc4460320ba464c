/**
 * Looks up unknown keys of external users on key servers and in directories, and caches the results.
 *
 * A result is cached for CACHE_MS. A server that fails gets no requests for a minute, or until its `Retry-After`;
 * meanwhile lookups report that failure immediately. A result that arrives too late for its message is kept for the
 * next attempt.
 */

import { createHash } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import type { Message } from '#domain/kernel/text/message.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type KeySource, selectKeySources } from '#domain/pki/partners/key-search.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { joinReasons, type Reason, reason } from '#domain/policy/reasons.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { computeRetryTime } from '#node/platform/fetch/retry-after.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type LookupResult, NOT_FOUND } from './lookup-result.ts';
import { isKeyServer, querySource } from './sources.ts';
import { type OutagePorts, wkdWithOutageDetection } from './wkd-outages.ts';

const CACHE_MS = HOUR_MS; // A key that a partner publishes on request is found within the hour.
const NO_DIRECTORY_MS = 300_000; // A closed port may be a restart.
const RETRY_WAIT_MS = 2000; // Messages that wait for a failing server must not occupy the workers.
const REFRESH_MS = 20 * CACHE_MS; // Including the wait for a key's turn, a revocation reaches us within a day.
const REQUEST_MS = 60_000; // Longer than a message waits: a slow server's response serves the next attempt.
const REFRESH_RETRY_MS = 60_000; // Doubles with each failed refresh, up to CACHE_MS.
const ENTRIES_MAX = 50_000; // A busy hour's addresses, at a few hundred bytes each.

type Failure = Exclude<LookupResult, { kind: 'success' }>;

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

/** A source's copy of a key that is in use. */
export interface RefreshedKey {
  readonly source: string;
  readonly files: readonly Uint8Array[];
  /** Call it once the files are recorded; otherwise the next refresh fetches them again. */
  markRecorded(): void;
}

interface SearchPorts extends OutagePorts {
  readonly models: Pick<ReadModels, 'keySearch' | 'keyAssignments' | 'partnerKeys'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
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

export function createPartnerKeySearch(ports: SearchPorts): PartnerKeySearch {
  const { models, fetch, keys, nowMs } = ports;
  const cache = new Map<string, CacheEntry>();
  const paused = new Map<string, { readonly untilMs: number; readonly failure: Failure }>();
  const refreshed = new Map<
    string,
    { readonly untilMs: number; readonly keysDigest: string; readonly failures?: number }
  >();
  const queryWkd = wkdWithOutageDetection(ports);
  const cacheKey = (source: string, address: string): string => `${source}\n${addressKey(address)}`;
  /** Servers know an address without its subaddress tag. */
  const baseAddress = (address: string): string =>
    models.keyAssignments.listAddressVariants(address).at(-1) ?? address;
  const searchSettings = () => models.keySearch.search;

  /** WKD and DANE use a different server for each domain. */
  const serverKey = ({ name, kind }: KeySource, address: string): string =>
    kind === 'wkd' || kind === 'dane' ? `${name}\n${address.slice(address.lastIndexOf('@') + 1)}` : name;

  /** One request, unless the server is paused. Key servers limit lookups by address and by fingerprint separately. */
  async function request(source: KeySource, address: string, fingerprint?: string): Promise<LookupResult> {
    const server = serverKey(source, address);
    const rateLimitKey = fingerprint ? `${server}\nby fingerprint` : server;
    const pause = paused.get(rateLimitKey);
    if (pause && pause.untilMs > nowMs()) return { ...pause.failure, retryAtMs: pause.untilMs };
    const { waitMs } = searchSettings();
    const lookup = { fetch, address, fingerprint, timeoutMs: REQUEST_MS };
    const query = source.kind === 'wkd' ? queryWkd(lookup) : querySource(source, keys, lookup);
    const running = query.catch(
      (error: Error): LookupResult => ({ kind: 'unavailable', reason: error.message }),
    );
    if ((await withTimeout(running, waitMs)) === null)
      updatePause(rateLimitKey, { kind: 'unavailable', reason: `no answer within ${waitMs} ms` });
    const response = await running;
    updatePause(rateLimitKey, response);
    return response;
  }

  function updatePause(server: string, response: LookupResult): void {
    // Requests that were already in flight do not cancel a `Retry-After`.
    const pause = paused.get(server);
    if (pause?.failure.retryAtMs !== undefined && pause.untilMs > nowMs()) return;
    if (response.kind === 'unavailable' && !response.isRequestSpecific)
      setBounded(paused, server, {
        untilMs: computeRetryTime(nowMs(), response.retryAtMs),
        failure: response,
      });
    else paused.delete(server);
  }

  function isDue(source: KeySource, address: string): boolean {
    const previous = cache.get(cacheKey(source.name, address));
    return !previous || previous.untilMs <= nowMs() || previous.response !== null;
  }

  const dueSources = (address: string, methods: readonly SignMethod[]): KeySource[] =>
    selectKeySources(searchSettings(), address, methods).filter((source) => isDue(source, address));

  function startLookup(source: KeySource, address: string): CacheEntry {
    const key = cacheKey(source.name, address);
    const previous = cache.get(key);
    if (previous && previous.untilMs > nowMs()) return previous;
    const response = request(source, address).then((result) => {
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
    setBounded(cache, key, entry);
    return entry;
  }

  async function refreshFrom(
    source: KeySource,
    address: string,
    fingerprint: string,
  ): Promise<RefreshedKey[]> {
    const byFingerprint = isKeyServer(source);
    const key = `${cacheKey(source.name, byFingerprint ? '' : address)}\n${fingerprint}`;
    const previous = refreshed.get(key);
    if (previous && previous.untilMs > nowMs()) return [];
    const response = await request(source, address, byFingerprint ? fingerprint : undefined);
    if (
      response.kind !== 'success' ||
      response.noDirectoryReason ||
      (response.incompleteReason && response.found.openPgp.length === 0)
    ) {
      // Back off: with few keys, each gets its turn every few seconds.
      const { keysDigest = '', failures = 0 } = previous ?? {};
      const untilMs = nowMs() + Math.min(REFRESH_RETRY_MS * 2 ** failures, CACHE_MS);
      setBounded(refreshed, key, { untilMs, keysDigest, failures: failures + 1 });
      return [];
    }
    const keysDigest = digestKeys(response);
    const markRecorded = (): void =>
      setBounded(refreshed, key, { untilMs: nowMs() + REFRESH_MS, keysDigest });
    const files = response.found.openPgp;
    if (files.length > 0 && keysDigest !== previous?.keysDigest)
      return [{ source: source.name, files, markRecorded }];
    markRecorded();
    return [];
  }

  return {
    listDueSources: (recipient, methods) =>
      dueSources(baseAddress(recipient), methods).map(({ name }) => name),
    async refresh(fingerprint, addresses) {
      const requests = new Map<string, readonly [KeySource, string]>();
      for (const address of addresses.map(baseAddress))
        for (const source of selectKeySources(searchSettings(), address, ['openpgp']))
          requests.set(isKeyServer(source) ? source.name : cacheKey(source.name, address), [source, address]);
      const found = [...requests.values()].map(([source, address]) =>
        refreshFrom(source, address, fingerprint),
      );
      return (await Promise.all(found)).flat();
    },
    async query(name, recipient, timeoutMs) {
      const address = baseAddress(recipient);
      const source = searchSettings().sources.find((item) => item.name === name);
      if (!source) return { kind: 'refused', reason: 'the source has been removed' };
      const entry = startLookup(source, address);
      if (!entry.response) return NOT_FOUND; // Another message has used the result meanwhile.
      const waitMs = paused.has(serverKey(source, address)) ? Math.min(timeoutMs, RETRY_WAIT_MS) : timeoutMs;
      const response = await withTimeout(entry.response, waitMs, () => ({
        kind: 'unavailable',
        reason: 'no answer in time',
      }));
      if (response.kind === 'success') entry.keysDigest = digestKeys(response);
      return response;
    },
    markUsed(name, recipient, problem) {
      const entry = cache.get(cacheKey(name, baseAddress(recipient)));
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
        searchSettings().sources.flatMap(({ name }) => cache.get(cacheKey(name, address))?.summary ?? []),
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

/** Stores a value, evicting the oldest entry when the map is full. */
function setBounded<T>(map: Map<string, T>, key: string, value: T): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > ENTRIES_MAX) map.delete(map.keys().next().value as string);
}

const hasKeys = (response: LookupResult): boolean =>
  response.kind === 'success' && response.found.certificates.length + response.found.openPgp.length > 0;

function digestKeys(response: LookupResult): string {
  if (response.kind !== 'success') return '';
  const hash = createHash('sha256');
  for (const file of [...response.found.certificates, ...response.found.openPgp]) hash.update(file);
  return hash.digest('base64');
}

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
