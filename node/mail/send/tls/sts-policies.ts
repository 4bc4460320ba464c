/**
 * Discovers, caches and renews the MTA-STS policies of recipient domains (RFC 8461 §3, §5.1).
 *
 * A cached policy applies until it expires, whatever DNS and HTTPS return; otherwise, blocking them would disable it.
 * Policies are therefore stored on disk and renewed long before they expire. Delivery waits for a fetch only if no
 * policy is cached or a new one is announced. Without a valid policy, mail is delivered normally.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { parseStsId, parseStsPolicy, type StsPolicy } from '#node/mail/smtp-client/tls/sts-policy.ts';
import type { FetchResult } from '#node/platform/fetch/port.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { openPolicyStore, type StoredPolicy } from './sts-policy-store.ts';

const LOOKUP_TTL_MS = 60_000; // One DNS lookup serves all connections to a domain for this long.
const FETCH_RETRY_MS = 300_000; // At least five minutes between attempts after a failure (RFC 8461 §3.3).
const RENEW_AFTER_MS = DAY_MS; // §3.3: renewed daily, so that it never expires in the cache.
const UNUSED_AFTER_MS = 30 * DAY_MS; // Unused policies are not renewed. The next message fetches them again.
const FAILURES_MAX = 20_000;
const HOST_NAME = /^[a-z0-9_-]+(?:\.[a-z0-9_-]+)*$/i;
/** Matches the messages of Node.js and OpenSSL for a certificate that fails verification. */
const CERTIFICATE_ERROR = /certificate|self.signed|altname/i;

export interface StsPorts {
  /** Looks up TXT records. Rejects like `dns.resolveTxt`. */
  readonly txt: (name: string) => Promise<string[][]>;
  /** An HTTPS GET that verifies the certificate and follows no redirects. */
  readonly get: (url: string) => Promise<FetchResult>;
  /** The file that stores policies across restarts. */
  readonly path: string;
  readonly now: () => number;
  readonly log: Log;
  /** Called if an announced policy cannot be fetched. `type` is from RFC 8460 §4.3.2.2. */
  readonly onFetchFailure?: (domain: string, type: string) => void;
}

export interface StsPolicies {
  /** The domain's policy in `enforce` or `testing` mode, or null. Never rejects. */
  getPolicy(domain: string): Promise<StsPolicy | null>;
  /** Renews the policies that are a day old, one at a time. Call periodically. */
  renew(): Promise<void>;
}

export function createStsPolicies(ports: StsPorts): StsPolicies {
  const { now, log } = ports;
  const cache = openPolicyStore(ports.path, now, log);
  const lookups = new Map<string, { atMs: number; policy: Promise<StoredPolicy | null> }>();
  const notBeforeMs = boundedCache<number>(FAILURES_MAX);
  const needsRenewal = ({ fetchedAtMs, maxAgeS }: StoredPolicy): boolean =>
    now() - fetchedAtMs >= Math.min(RENEW_AFTER_MS, (maxAgeS * 1000) / 2);

  async function resolvePolicy(domain: string): Promise<StoredPolicy | null> {
    const cached = cache.getValid(domain);
    if (cached) cache.markUsed(domain);
    const id = await lookUpPolicyId(domain);
    if (id === null) return cached;
    if (cached?.id !== id) return (await fetchPolicy(domain, id)) ?? cached;
    if (needsRenewal(cached)) void fetchPolicy(domain, id);
    return cached;
  }

  const lookUpPolicyId = (domain: string): Promise<string | null> =>
    ports.txt(`_mta-sts.${domain}`).then(parseStsId, () => null);

  /** Returns null on failure or during the backoff, leaving any cached policy in place. */
  async function fetchPolicy(domain: string, id: string): Promise<StoredPolicy | null> {
    if (now() < (notBeforeMs.get(domain) ?? 0)) return null;
    notBeforeMs.set(domain, now() + FETCH_RETRY_MS);
    const result = await ports.get(`https://mta-sts.${domain}/.well-known/mta-sts.txt`);
    // §3.2: the media type distinguishes a policy from user content on the same server.
    const isText = result.kind === 'ok' && /^text\/plain\b/i.test(result.mediaType);
    const policy = isText ? parseStsPolicy(Buffer.from(result.bytes).toString()) : null;
    if (policy === null) {
      const reason = result.kind === 'ok' ? 'not a valid policy' : result.detail;
      if (cache.getValid(domain)?.mode !== 'none')
        log.warn({ domain, why: reason }, 'MTA-STS policy cannot be read');
      ports.onFetchFailure?.(domain, classifyFetchFailure(result));
      return null;
    }
    notBeforeMs.delete(domain);
    const stored = { id, ...policy, mx: [...policy.mx], fetchedAtMs: now(), usedAtMs: now() };
    cache.put(domain, stored);
    return stored;
  }

  return {
    async getPolicy(domain) {
      if (!HOST_NAME.test(domain)) return null; // An address literal, or a name that is unsafe in a URL.
      let lookup = lookups.get(domain);
      if (lookup === undefined || now() - lookup.atMs >= LOOKUP_TTL_MS || now() < lookup.atMs) {
        for (const [name, { atMs }] of lookups) if (now() - atMs >= LOOKUP_TTL_MS) lookups.delete(name);
        lookup = { atMs: now(), policy: resolvePolicy(domain) };
        lookups.set(domain, lookup);
      }
      const policy = await lookup.policy;
      return policy?.mode === 'none' ? null : policy;
    },
    async renew() {
      for (const [domain, policy] of cache.all()) {
        if (!needsRenewal(policy) || now() - (policy.usedAtMs ?? policy.fetchedAtMs) >= UNUSED_AFTER_MS)
          continue;
        const id = await lookUpPolicyId(domain);
        if (id !== null) await fetchPolicy(domain, id);
      }
    },
  };
}

function classifyFetchFailure(result: FetchResult): string {
  if (result.kind === 'ok') return 'sts-policy-invalid';
  return CERTIFICATE_ERROR.test(result.detail) ? 'sts-webpki-invalid' : 'sts-policy-fetch-error';
}
