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
import { type KeySource, sourcesFor } from '#domain/pki/partners/key-search.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { joinReasons, type Reason, reason } from '#domain/policy/reasons.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { retryTime } from '#node/platform/fetch/retry-after.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type LookupResult, NOT_FOUND } from './lookup-result.ts';
import { isKeyServer, querySource } from './sources.ts';
import { type OutagePorts, wkdWithOutageDetection } from './wkd-outages.ts';

const CACHE_MS = 3_600_000; // A key that a partner publishes on request is found within the hour.
const NO_DIRECTORY_MS = 300_000; // A closed port may be a restart.
const RETRY_WAIT_MS = 2000; // Messages that wait for a failing server must not occupy the workers.
const REFRESH_MS = 20 * CACHE_MS; // Including the wait for a key's turn, a revocation reaches us within a day.
const REQUEST_MS = 60_000; // Longer than a message waits: a slow server's answer serves the next attempt.
const REFRESH_RETRY_MS = 60_000; // Doubles with each failed refresh, up to CACHE_MS.
const ENTRIES_MAX = 50_000; // A busy hour's addresses, at a few hundred bytes each.

type Failure = Exclude<LookupResult, { kind: 'answered' }>;

interface CacheEntry {
  /** Until then there is no new request, and an unused result is served. */
  untilMs: number;
  /** In progress, failed, or not used yet. */
  answer: Promise<LookupResult> | null;
  /** For the message trace. */
  summary: Message;
  /** A digest of the keys already delivered to a message, to detect unchanged results. */
  seen: string;
}

/** A source's copy of a key that is in use. */
export interface Refreshed {
  readonly source: string;
  readonly files: readonly Uint8Array[];
  /** Call it once the files are recorded; otherwise the next refresh fetches them again. */
  done(): void;
}

interface SearchPorts extends OutagePorts {
  readonly models: Pick<ReadModels, 'keySearch' | 'reach'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
}

export interface PartnerKeySearch {
  /** Names of the sources, in order, except those whose recent answer has been used. */
  sourcesFor(address: string, methods: readonly SignMethod[]): string[];
  /** Fetches a known OpenPGP key from the sources that are due; returns only what has changed since the last time. */
  refresh(fingerprint: string, addresses: readonly string[]): Promise<Refreshed[]>;
  /**
   * Returns `silent` (a temporary failure) after `withinMs`; a late result is kept for the next message.
   * The same result is returned until `used` is called, because a message that is retried needs it again.
   */
  ask(source: string, address: string, withinMs: number): Promise<LookupResult>;
  /** Call once the result has been recorded or discarded. With a `problem`, it counts as a failed lookup from now on. */
  used(source: string, address: string, problem?: string): void;
  /** A summary of the recent lookups for this address. Empty if there were none. */
  summaryFor(address: string): Reason;
  /** For a waiting message: repeats the lookups that are due, and returns true if they found something new. */
  hasNewKeys(address: string, methods: readonly SignMethod[]): Promise<boolean>;
}

export function partnerKeySearch(ports: SearchPorts): PartnerKeySearch {
  const { models, fetch, keys, nowMs } = ports;
  const cache = new Map<string, CacheEntry>();
  const paused = new Map<string, { readonly untilMs: number; readonly failure: Failure }>();
  const refreshed = new Map<
    string,
    { readonly untilMs: number; readonly seen: string; readonly failures?: number }
  >();
  const queryWkd = wkdWithOutageDetection(ports);
  const keyOf = (source: string, address: string): string => `${source}\n${addressKey(address)}`;
  /** Servers know an address without its subaddress tag. */
  const baseAddress = (address: string): string => models.reach.namesOf(address).at(-1) ?? address;
  const search = () => models.keySearch.search;

  /** WKD and DANE use a different server for each domain. */
  const serverOf = ({ name, kind }: KeySource, address: string): string =>
    kind === 'wkd' || kind === 'dane' ? `${name}\n${address.slice(address.lastIndexOf('@') + 1)}` : name;

  /** One request, unless the server is paused. Key servers limit lookups by address and by fingerprint separately. */
  async function request(source: KeySource, address: string, fingerprint?: string): Promise<LookupResult> {
    const server = serverOf(source, address);
    const rateLimitKey = fingerprint ? `${server}\nby fingerprint` : server;
    const pause = paused.get(rateLimitKey);
    if (pause && pause.untilMs > nowMs()) return { ...pause.failure, retryAtMs: pause.untilMs };
    const { waitMs } = search();
    const lookup = { fetch, address, fingerprint, timeoutMs: REQUEST_MS };
    const query = source.kind === 'wkd' ? queryWkd(lookup) : querySource(source, keys, lookup);
    const running = query.catch((error: Error): LookupResult => ({ kind: 'silent', why: error.message }));
    if ((await withTimeout(running, waitMs)) === null)
      updatePause(rateLimitKey, { kind: 'silent', why: `no answer within ${waitMs} ms` });
    const response = await running;
    updatePause(rateLimitKey, response);
    return response;
  }

  function updatePause(server: string, response: LookupResult): void {
    // Requests that were already in flight do not cancel a `Retry-After`.
    const pause = paused.get(server);
    if (pause?.failure.retryAtMs !== undefined && pause.untilMs > nowMs()) return;
    if (response.kind === 'silent' && !response.isIsolated)
      remember(paused, server, { untilMs: retryTime(nowMs(), response.retryAtMs), failure: response });
    else paused.delete(server);
  }

  function isDue(source: KeySource, address: string): boolean {
    const previous = cache.get(keyOf(source.name, address));
    return !previous || previous.untilMs <= nowMs() || previous.answer !== null;
  }

  const dueFor = (address: string, methods: readonly SignMethod[]): KeySource[] =>
    sourcesFor(search(), address, methods).filter((source) => isDue(source, address));

  function startLookup(source: KeySource, address: string): CacheEntry {
    const key = keyOf(source.name, address);
    const previous = cache.get(key);
    if (previous && previous.untilMs > nowMs()) return previous;
    const response = request(source, address).then((result) => {
      entry.summary = describeAnswer(source.name, result);
      if (result.kind !== 'answered') entry.untilMs = retryTime(nowMs(), result.retryAtMs);
      else if (result.incomplete) entry.untilMs = retryTime(nowMs());
      else entry.untilMs = nowMs() + (result.note ? NO_DIRECTORY_MS : CACHE_MS);
      if (isComplete(result) && !hasKeys(result)) entry.answer = null;
      return result;
    });
    const entry: CacheEntry = {
      untilMs: nowMs() + CACHE_MS,
      answer: response,
      summary: reason('lookup.pending', { source: source.name }),
      seen: previous?.seen ?? '',
    };
    remember(cache, key, entry);
    return entry;
  }

  async function refreshAt(source: KeySource, address: string, fingerprint: string): Promise<Refreshed[]> {
    const byFingerprint = isKeyServer(source);
    const key = `${keyOf(source.name, byFingerprint ? '' : address)}\n${fingerprint}`;
    const previous = refreshed.get(key);
    if (previous && previous.untilMs > nowMs()) return [];
    const response = await request(source, address, byFingerprint ? fingerprint : undefined);
    if (
      response.kind !== 'answered' ||
      response.note ||
      (response.incomplete && response.found.openPgp.length === 0)
    ) {
      // Back off: with few keys, each gets its turn every few seconds.
      const { seen: keysDigest = '', failures = 0 } = previous ?? {};
      const untilMs = nowMs() + Math.min(REFRESH_RETRY_MS * 2 ** failures, CACHE_MS);
      remember(refreshed, key, { untilMs, seen: keysDigest, failures: failures + 1 });
      return [];
    }
    const keysDigest = digestOf(response);
    const done = (): void => remember(refreshed, key, { untilMs: nowMs() + REFRESH_MS, seen: keysDigest });
    const files = response.found.openPgp;
    if (files.length > 0 && keysDigest !== previous?.seen) return [{ source: source.name, files, done }];
    done();
    return [];
  }

  return {
    sourcesFor: (recipient, methods) => dueFor(baseAddress(recipient), methods).map(({ name }) => name),
    async refresh(fingerprint, addresses) {
      const requests = new Map<string, readonly [KeySource, string]>();
      for (const address of addresses.map(baseAddress))
        for (const source of sourcesFor(search(), address, ['openpgp']))
          requests.set(isKeyServer(source) ? source.name : keyOf(source.name, address), [source, address]);
      const found = [...requests.values()].map(([source, address]) =>
        refreshAt(source, address, fingerprint),
      );
      return (await Promise.all(found)).flat();
    },
    async ask(name, recipient, withinMs) {
      const address = baseAddress(recipient);
      const source = search().sources.find((item) => item.name === name);
      if (!source) return { kind: 'refused', why: 'the source has been removed' };
      const entry = startLookup(source, address);
      if (!entry.answer) return NOT_FOUND; // Another message has used the answer meanwhile.
      const waitMs = paused.has(serverOf(source, address)) ? Math.min(withinMs, RETRY_WAIT_MS) : withinMs;
      const response = await withTimeout(entry.answer, waitMs, () => ({
        kind: 'silent',
        why: 'no answer in time',
      }));
      if (response.kind === 'answered') entry.seen = digestOf(response);
      return response;
    },
    used(name, recipient, problem) {
      const entry = cache.get(keyOf(name, baseAddress(recipient)));
      // Keep a failure or a new request that has replaced the result meanwhile.
      if (entry?.summary.code !== 'lookup.found') return;
      entry.answer = null;
      if (problem === undefined) return;
      const failure = { kind: 'silent', why: problem } as const;
      entry.answer = Promise.resolve(failure);
      entry.summary = describeAnswer(name, failure);
      entry.untilMs = retryTime(nowMs());
      entry.seen = ''; // The same response must be read again, or it would pass as "no key".
    },
    summaryFor(recipient) {
      const address = baseAddress(recipient);
      return joinReasons(
        search().sources.flatMap(({ name }) => cache.get(keyOf(name, address))?.summary ?? []),
      );
    },
    async hasNewKeys(recipient, methods) {
      const address = baseAddress(recipient);
      const lookup = dueFor(address, methods).map(async (source) => {
        const entry = startLookup(source, address);
        const response = entry.answer && (await withTimeout(entry.answer, search().waitMs));
        const isNew = response !== null && hasKeys(response) && digestOf(response) !== entry.seen;
        if (!isNew && response && isComplete(response)) entry.answer = null;
        return isNew;
      });
      return (await Promise.all(lookup)).some(Boolean);
    },
  };
}

/** Stores a value, evicting the oldest entry when the map is full. */
function remember<T>(all: Map<string, T>, key: string, value: T): void {
  all.delete(key);
  all.set(key, value);
  if (all.size > ENTRIES_MAX) all.delete(all.keys().next().value as string);
}

const hasKeys = (response: LookupResult): boolean =>
  response.kind === 'answered' && response.found.certificates.length + response.found.openPgp.length > 0;

function digestOf(response: LookupResult): string {
  if (response.kind !== 'answered') return '';
  const hash = createHash('sha256');
  for (const file of [...response.found.certificates, ...response.found.openPgp]) hash.update(file);
  return hash.digest('base64');
}

const isComplete = (response: LookupResult): boolean => response.kind === 'answered' && !response.incomplete;

function describeAnswer(source: string, response: LookupResult): Message {
  if (response.kind !== 'answered') return reason('lookup.failed', { source, detail: response.why });
  if (response.incomplete) return reason('lookup.incomplete', { source, detail: response.incomplete });
  if (hasKeys(response)) return reason('lookup.found', { source });
  return response.note
    ? reason('lookup.notFoundBecause', { source, detail: response.note })
    : reason('lookup.notFound', { source });
}
