/** Determines whether the `tls` method is possible for an address, from the routes and the domain's published policies. */

import type { TlsFacts } from '#domain/policy/facts.ts';
import { reason } from '#domain/policy/reasons.ts';
import { compilePattern, createRouter, getDomain, isDirect } from '#node/mail/routing/mailer-table.ts';
import { getPeerAuthentication } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { derived } from '#node/platform/runtime/derived.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type DomainTls, type DomainTlsPorts, lookUpDomainTls } from './domain-tls.ts';

const DOMAINS_MAX = 10_000;
const CACHE_MS = 300_000; // `send` checks again when it connects, so a stale result exposes nothing.
const FAILURE_CACHE_MS = 10_000;
const LOOKUP_TIMEOUT_MS = 10_000; // A slower lookup continues, and its result serves the next attempt.
const HOST_NAME = /^[a-z0-9_-]+(?:\.[a-z0-9_-]+)+$/;

export interface TlsLookupResult extends TlsFacts {
  /** Why the lookup failed. The method may be possible after all. */
  readonly error?: string;
}

interface LookupOptions {
  /** A cloud mail server takes the message, unless a rule chooses a route. */
  readonly isCloudRouted?: boolean;
  /** The domain's policies, if the caller has just looked them up. */
  readonly domainTls?: DomainTls;
}

/** Never rejects. */
export type TlsLookup = (address: string, options?: LookupOptions) => Promise<TlsLookupResult>;

const NO_POLICY: TlsLookupResult = { level: null, cause: reason('cause.tls.noPolicy') };

const failedLookup = (error: string): TlsLookupResult => ({
  level: null,
  cause: reason('cause.tls.lookupFailed'),
  error,
});

export function createTlsLookup(ports: DomainTlsPorts): TlsLookup {
  const { send } = ports.settings;
  const getRouting = derived(
    () => send.routes,
    (rows) => ({
      router: createRouter(rows),
      routes: rows.flatMap(({ name, tlsMethod }) => (name !== undefined && tlsMethod ? [name] : [])),
    }),
  );
  const getExclusions = derived(
    () => send.tlsExcludedDomains,
    (patterns) => patterns.map(compilePattern),
  );
  const cache = boundedCache<Promise<TlsLookupResult>>(DOMAINS_MAX);

  async function lookUpPublished(domain: string, port: number): Promise<TlsLookupResult> {
    const key = `${domain}:${port}`;
    const cached = cache.get(key);
    const result = cached ?? lookUpDomainTls(domain, port, ports).then(toLookupResult);
    if (!cached) {
      cache.set(key, result, { ttl: CACHE_MS });
      void result.then(({ error }) => {
        if (error) cache.set(key, result, { ttl: FAILURE_CACHE_MS });
      });
    }
    return withTimeout(result, LOOKUP_TIMEOUT_MS, () => failedLookup(`no answer for ${domain}`));
  }

  return async (address, { isCloudRouted, domainTls } = {}) => {
    const domain = getDomain(address);
    const { router, routes } = getRouting();
    if (getExclusions().some((matches) => matches(address, domain)))
      return { level: null, cause: reason('cause.tls.excluded') };
    if (isCloudRouted) return { level: null, cause: reason('cause.tls.cloud'), routes };
    const spec = router(address, false);
    if (spec.isApproved) return { level: 'listed', cause: '', routes };
    if (!isDirect(spec, domain)) {
      const host = spec.target.kind === 'host' ? spec.target.host : spec.target.domain;
      return { level: null, cause: reason('cause.tls.relay', { host }), routes };
    }
    if (!HOST_NAME.test(domain)) return { ...NO_POLICY, routes };
    return { ...(domainTls ? toLookupResult(domainTls) : await lookUpPublished(domain, spec.port)), routes };
  };
}

/** One authenticated host is enough, because a message that requires verified TLS is sent to no other. */
function toLookupResult({ hosts, mx, policyError }: DomainTls): TlsLookupResult {
  const authentications = hosts.map(({ requirement }) =>
    requirement === null || requirement instanceof Error ? null : getPeerAuthentication(requirement, 'none'),
  );
  if (authentications.includes('mta-sts')) return { level: 'mta-sts', cause: '' };
  if (authentications.includes('dane')) return { level: 'dane', cause: '' };
  const error = [mx, ...hosts.map(({ requirement }) => requirement)].find(
    (candidate) => candidate instanceof Error,
  );
  const errorText = error?.message ?? policyError;
  return errorText === undefined ? NO_POLICY : failedLookup(errorText);
}
