/**
 * DNS checks on a client and its envelope. The result is `yes`, `no` or `unsure`; the checks never reject.
 *
 * Only NXDOMAIN or NODATA counts as `no`. A timeout, refusal or failure is `unsure`, so that a broken resolver does not
 * reject mail.
 */

import { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import type { DnsCheck } from '#domain/mail/connection-rules/receive-limits.ts';
import { parseHost } from '#node/platform/config/address-syntax.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { ipv6Groups, isHostName } from './client-address.ts';

const QUERY_TIMEOUT_MS = 1500;
const TRIES = 2;
const TIMEOUT_MS = 5000; // For all queries of one check. The client is waiting.
const NAME_TIMEOUT_MS = 2000; // The longest a message waits for the name in its Received field.
const NAMES_MAX = 10; // PTR names checked per address.
const CACHE_TTL_MS = 300_000;
const FAILURE_TTL_MS = 30_000; // An unresponsive resolver must not delay every message of a client.
const CACHE_ENTRIES_MAX = 20_000;

type CheckResult = 'yes' | 'no' | 'unsure';
type PeerName = { readonly names: readonly string[] } | 'no' | 'unsure';

export interface DnsChecker {
  /** `subject` is an IP address for `peerName`, otherwise a domain. */
  check(check: DnsCheck, subject: string): Promise<CheckResult>;
  /** The name of an address, if it resolves to that address again (forward-confirmed reverse DNS). */
  resolvePeerName(address: string): Promise<string | null>;
}

/** `server` is a resolver's `address` or `address:port`. Without an IP address, the system's resolvers are used. */
export function createDnsChecker(server?: string): DnsChecker {
  const resolver = new Resolver({ timeout: QUERY_TIMEOUT_MS, tries: TRIES });
  const configured = server === undefined ? null : parseHost(server);
  if (configured && isIP(configured.host) !== 0) {
    const host = isIP(configured.host) === 6 ? `[${configured.host}]` : configured.host;
    resolver.setServers([`${host}:${configured.port ?? 53}`]);
  }
  const cachedCheck = createLookupCache<CheckResult>(0);
  const cachedPeerName = createLookupCache<PeerName>(FAILURE_TTL_MS);

  async function lookUpConfirmedNames(address: string): Promise<PeerName> {
    if (isIP(address) === 0) return 'unsure';
    const names = await settleLookup(resolver.resolvePtr(reverseName(address)));
    if (!Array.isArray(names)) return names;
    const confirmations = names.slice(0, NAMES_MAX).map(async (name) => {
      const resolved = await settleLookup(
        isIP(address) === 6 ? resolver.resolve6(name) : resolver.resolve4(name),
      );
      if (!Array.isArray(resolved)) return resolved;
      return resolved.some((candidate) => isSameAddress(candidate, address)) ? 'yes' : 'no';
    });
    const confirmed = await Promise.all(confirmations);
    const result = combineResults(confirmed);
    return result === 'yes' ? { names: names.filter((_, i) => confirmed[i] === 'yes') } : result;
  }

  const hasAddress = async (name: string): Promise<CheckResult> =>
    combineResults(await Promise.all([resolver.resolve4(name), resolver.resolve6(name)].map(hasRecords)));

  /** RFC 5321 §5.1. A domain with a null MX accepts no mail (RFC 7505 §3). */
  async function acceptsMail(domain: string): Promise<CheckResult> {
    const servers = await settleLookup(resolver.resolveMx(domain));
    if (servers === 'no') return hasAddress(domain);
    if (servers === 'unsure') return 'unsure';
    return servers.some(({ exchange }) => exchange !== '' && exchange !== '.') ? 'yes' : 'no';
  }

  async function runCheck(check: DnsCheck, subject: string): Promise<CheckResult> {
    if (check === 'peerName') {
      const name = await lookUpConfirmedNames(subject);
      return typeof name === 'string' ? name : 'yes';
    }
    if (subject.startsWith('[')) return 'yes'; // An address literal needs no DNS.
    const name = domainToASCII(subject);
    if (name === '') return 'no';
    return check === 'heloName'
      ? combineResults([await hasAddress(name), await acceptsMail(name)])
      : acceptsMail(name);
  }

  return {
    check: (check, subject) =>
      cachedCheck(`${check} ${subject.toLowerCase()}`, () => orUnsure(runCheck(check, subject), TIMEOUT_MS)),
    async resolvePeerName(address) {
      // The system's resolvers are elsewhere, and know nothing about this machine's loopback address.
      if (configured === null && (address === '127.0.0.1' || address === '::1')) return null;
      const name = await cachedPeerName(address, () =>
        orUnsure(lookUpConfirmedNames(address), NAME_TIMEOUT_MS),
      );
      return typeof name === 'string' ? null : (name.names.find(isHostName) ?? null);
    },
  };
}

/** Caches lookup results; failures only for `failureMs`. */
function createLookupCache<T>(failureMs: number): (key: string, lookUp: () => Promise<T>) => Promise<T> {
  const entries = boundedCache<{ readonly result: Promise<T>; untilMs: number }>(CACHE_ENTRIES_MAX);
  return (key, lookUp) => {
    const cached = entries.get(key);
    if (cached && performance.now() < cached.untilMs) return cached.result;
    const entry = { result: lookUp(), untilMs: performance.now() + CACHE_TTL_MS };
    entries.set(key, entry);
    void entry.result.then((result) => {
      if (result === 'unsure') entry.untilMs = performance.now() + failureMs;
    });
    return entry.result;
  };
}

async function settleLookup<T>(records: Promise<T[]>): Promise<T[] | 'no' | 'unsure'> {
  try {
    return await records;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOTFOUND' || code === 'ENODATA' ? 'no' : 'unsure';
  }
}

async function hasRecords(records: Promise<unknown[]>): Promise<CheckResult> {
  const resolved = await settleLookup(records);
  if (!Array.isArray(resolved)) return resolved;
  return resolved.length > 0 ? 'yes' : 'no';
}

function combineResults(results: readonly CheckResult[]): CheckResult {
  if (results.includes('yes')) return 'yes';
  return results.includes('unsure') ? 'unsure' : 'no';
}

const isSameAddress = (a: string, b: string): boolean => a === b || reverseName(a) === reverseName(b);

/** RFC 1035 §3.5, RFC 3596 §2.5. Node's `reverse` reports an unreachable resolver as "not found". */
function reverseName(address: string): string {
  if (isIP(address) === 4) return `${address.split('.').reverse().join('.')}.in-addr.arpa`;
  return `${[...ipv6Groups(address).join('')].reverse().join('.')}.ip6.arpa`;
}

const orUnsure = <T>(result: Promise<T>, timeoutMs: number): Promise<T | 'unsure'> =>
  withTimeout(result, timeoutMs, () => 'unsure').catch(() => 'unsure' as const);
