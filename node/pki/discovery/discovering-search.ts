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
  const { models, node, nowMs } = ports;
  const lookups = boundedCache<Lookup>(DOMAINS_MAX);
  const getAcceptedStatement = (domain: string) => models.discoveredDomains.getState(domain)?.accepted;

  function getCachedLookup(domain: string): Lookup | null {
    const lookup = lookups.get(domain);
    if (!lookup || lookup.state === 'running') return lookup ?? null;
    return lookup.expiresAtMs > nowMs() && lookup.issued === getAcceptedStatement(domain)?.issued
      ? lookup
      : null;
  }

  /** Returns the reason for a failure, or null. `onSummary` is called unless the domain's statement was recorded. */
  async function discover(domain: string, onSummary: (summary: Message) => void): Promise<string | null> {
    const found = await lookUpDomain(ports, domain);
    const meta = { requestId: randomUUID(), actor: `node/${node}`, reason: DISCOVERY_SOURCE, atMs: nowMs() };
    const results = [found.dnssec, found.https];
    let failure = results.find((result) => result.kind === 'failed')?.reason ?? null;
    try {
      await recordLookup(ports, domain, found, meta);
      if (results.some(({ kind }) => kind === 'found')) return null;
    } catch (error) {
      failure = isLogUnavailable(error) ? 'the event log is not writable' : (error as Error).message;
    }
    const code = found.dnssec.kind === 'unvalidated' ? 'domainKeyLookup.unvalidated' : 'domainKeyLookup.none';
    onSummary(
      reason(failure === null ? code : 'domainKeyLookup.failed', {
        domain,
        detail: failure ?? '',
      }),
    );
    return failure;
  }

  function start(domain: string): Lookup {
    const setSummary = (summary: Message): void => {
      lookup.summary = summary;
    };
    const failure = discover(domain, setSummary).then((failureReason) => {
      const { keys, issued } = getAcceptedStatement(domain) ?? {};
      const hasExpired = keys?.some(({ expiresAt }) => expiresAt !== null && expiresAt <= nowMs());
      lookup.expiresAtMs = nowMs() + (failureReason !== null || hasExpired ? MINUTE_MS : HOUR_MS);
      lookup.issued = issued;
      lookup.state = failureReason === null ? 'done' : 'failed';
      return failureReason;
    });
    const lookup: Lookup = { expiresAtMs: Infinity, failure, state: 'running', summary: null };
    lookups.set(domain, lookup);
    return lookup;
  }

  async function queryDomain(domain: string, timeoutMs: number): Promise<LookupResult> {
    const lookup = getCachedLookup(domain) ?? start(domain);
    const hasKeys = (): boolean => (getAcceptedStatement(domain)?.keys.length ?? 0) > 0;
    await withTimeout(lookup.failure, hasKeys() ? Math.min(timeoutMs, REFRESH_WAIT_MS) : timeoutMs);
    if (hasKeys() || lookup.state === 'done') return NOT_FOUND;
    return {
      kind: 'unavailable',
      reason: (lookup.state === 'failed' && (await lookup.failure)) || 'no answer in time',
    };
  }

  const listDueDiscoverySources = (address: string): string[] =>
    listDiscoverySources(models, address).filter(() => getCachedLookup(getDomain(address))?.state !== 'done');

  return {
    ...search,
    listDueSources: (address, methods) => [
      ...search.listDueSources(address, methods),
      ...listDueDiscoverySources(address),
    ],
    query: (source, address, timeoutMs) =>
      source === DISCOVERY_SOURCE
        ? queryDomain(getDomain(address), timeoutMs)
        : search.query(source, address, timeoutMs),
    getSummary(address) {
      const summary = isDiscoverable(models, address) ? lookups.get(getDomain(address))?.summary : null;
      const otherSummary = search.getSummary(address);
      return summary ? joinReasons([otherSummary, summary].filter((part) => part !== '')) : otherSummary;
    },
    async hasNewKeys(address, methods) {
      const before = findDiscoveredDomain(models, address)?.accepted;
      if (listDueDiscoverySources(address).length > 0)
        await queryDomain(getDomain(address), models.keySearch.search.waitMs);
      const after = findDiscoveredDomain(models, address)?.accepted;
      return (after !== before && after?.keys.length !== 0) || search.hasNewKeys(address, methods);
    },
  };
}
