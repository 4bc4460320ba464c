/**
 * Adds domain key discovery to the key search, as its last source. A domain is looked up when a message needs it, at
 * most once an hour. Its keys are recorded here, so the search itself returns none.
 */
import { randomUUID } from 'node:crypto';
import { getDomain } from '#domain/formats/address/address.ts';
import type { Message } from '#domain/kernel/text/message.ts';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { DISCOVERY_SOURCE, matchesAny } from '#domain/pki/partners/key-search.ts';
import { joinReasons, reason } from '#domain/policy/reasons.ts';
import { type LookupResult, NOT_FOUND } from '#node/pki/key-search/lookup-result.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { findDiscoveredDomain, isDiscoverable } from '#node/pki/keyring/discovered-keys.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { isLogUnavailable } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { lookUpDomain } from './look-up-domain.ts';
import { type RecordPorts, recordLookup } from './record-lookup.ts';

const DOMAINS_MAX = 50_000;
/** A message whose domain key is known waits only briefly for an update. */
const REFRESH_WAIT_MS = 3000;

interface Ports extends RecordPorts {
  readonly fetch: FetchPort;
  readonly node: string;
  readonly nowMs: () => number;
}

interface Lookup {
  expiresAtMs: number;
  /** The issue time of the accepted statement when the lookup ended. If that changes, the cached result is discarded. */
  issued?: number | undefined;
  /** Resolves to the reason for a failure, or to null. */
  readonly failure: Promise<string | null>;
  state: 'running' | 'failed' | 'done';
  /** For the message trace; null if the domain's statement was found. */
  summary: Message | null;
}

/** The name of this source, if it may be queried for the address. */
export const listDiscoverySources = (models: ReadModels, address: string): string[] =>
  isDiscoverable(models, address) && !matchesAny(models.keySearch.search.never, address)
    ? [DISCOVERY_SOURCE]
    : [];

export function withDomainKeyDiscovery(search: PartnerKeySearch, ports: Ports): PartnerKeySearch {
  const { models } = ports;
  const lookups = new DomainLookups(ports);
  const listDueDiscoverySources = (address: string): string[] =>
    listDiscoverySources(models, address).filter(() => lookups.isDue(getDomain(address)));

  return {
    refresh: (fingerprint, addresses) => search.refresh(fingerprint, addresses),
    markUsed: (source, address, problem) => search.markUsed(source, address, problem),
    listDueSources: (address, methods) => [
      ...search.listDueSources(address, methods),
      ...listDueDiscoverySources(address),
    ],
    query: (source, address, timeoutMs) =>
      source === DISCOVERY_SOURCE
        ? lookups.query(getDomain(address), timeoutMs)
        : search.query(source, address, timeoutMs),
    getSummary(address) {
      const summary = isDiscoverable(models, address) ? lookups.getSummary(getDomain(address)) : null;
      const otherSummary = search.getSummary(address);
      return summary ? joinReasons([otherSummary, summary].filter((part) => part !== '')) : otherSummary;
    },
    async hasNewKeys(address, methods) {
      const before = findDiscoveredDomain(models, address)?.accepted;
      if (listDueDiscoverySources(address).length > 0)
        await lookups.query(getDomain(address), models.keySearch.search.waitMs);
      const after = findDiscoveredDomain(models, address)?.accepted;
      return (after !== before && after?.keys.length !== 0) || search.hasNewKeys(address, methods);
    },
  };
}

/** The running and recent lookups, by domain. */
class DomainLookups {
  readonly #ports: Ports;
  readonly #lookups = boundedCache<Lookup>(DOMAINS_MAX);

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  isDue(domain: string): boolean {
    return this.#getCached(domain)?.state !== 'done';
  }

  getSummary(domain: string): Message | null {
    return this.#lookups.get(domain)?.summary ?? null;
  }

  async query(domain: string, timeoutMs: number): Promise<LookupResult> {
    const lookup = this.#getCached(domain) ?? this.#start(domain);
    const hasKeys = (): boolean => (this.#getAcceptedStatement(domain)?.keys.length ?? 0) > 0;
    await withTimeout(lookup.failure, hasKeys() ? Math.min(timeoutMs, REFRESH_WAIT_MS) : timeoutMs);
    if (hasKeys() || lookup.state === 'done') return NOT_FOUND;
    const failure = lookup.state === 'failed' ? await lookup.failure : null;
    return { kind: 'unavailable', reason: failure || 'no answer in time' };
  }

  #getAcceptedStatement(domain: string) {
    return this.#ports.models.discoveredDomains.getState(domain)?.accepted;
  }

  #getCached(domain: string): Lookup | null {
    const lookup = this.#lookups.get(domain);
    if (!lookup) return null;
    if (lookup.state === 'running') return lookup;
    const isCurrent =
      lookup.expiresAtMs > this.#ports.nowMs() &&
      lookup.issued === this.#getAcceptedStatement(domain)?.issued;
    return isCurrent ? lookup : null;
  }

  #start(domain: string): Lookup {
    const { nowMs } = this.#ports;
    const failure = discover(this.#ports, domain).then((outcome) => {
      lookup.summary = outcome.summary;
      const { keys, issued } = this.#getAcceptedStatement(domain) ?? {};
      const hasExpired = keys?.some(({ expiresAt }) => expiresAt !== null && expiresAt <= nowMs());
      lookup.expiresAtMs = nowMs() + (outcome.failure !== null || hasExpired ? MINUTE_MS : HOUR_MS);
      lookup.issued = issued;
      lookup.state = outcome.failure === null ? 'done' : 'failed';
      return outcome.failure;
    });
    const lookup: Lookup = { expiresAtMs: Infinity, failure, state: 'running', summary: null };
    this.#lookups.set(domain, lookup);
    return lookup;
  }
}

/** Looks up a domain's statement and records the result. `failure` and `summary` are those of a `Lookup`. */
async function discover(
  ports: Ports,
  domain: string,
): Promise<{ failure: string | null; summary: Message | null }> {
  const { node, nowMs } = ports;
  const found = await lookUpDomain(ports, domain);
  const meta = { requestId: randomUUID(), actor: `node/${node}`, reason: DISCOVERY_SOURCE, atMs: nowMs() };
  const results = [found.dnssec, found.https];
  let failure = results.find((result) => result.kind === 'failed')?.reason ?? null;
  try {
    await recordLookup(ports, domain, found, meta);
    if (results.some(({ kind }) => kind === 'found')) return { failure: null, summary: null };
  } catch (error) {
    failure = isLogUnavailable(error) ? 'the event log is not writable' : (error as Error).message;
  }
  const notFoundCode =
    found.dnssec.kind === 'unvalidated' ? 'domainKeyLookup.unvalidated' : 'domainKeyLookup.none';
  const code = failure === null ? notFoundCode : 'domainKeyLookup.failed';
  return { failure, summary: reason(code, { domain, detail: failure ?? '' }) };
}
