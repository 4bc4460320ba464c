/**
 * What DNS says of a client and its mail: yes, no, or nothing.
 *
 * Errors: never rejects. Only an answer that there is no such name or record is a no; a resolver that is silent, refuses or fails
 *         says nothing, so that a broken resolver turns no mail away.
 */

import { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import type { DnsCheck } from '#domain/mail/connection-rules/receive-limits.ts';
import { parseHost } from '#node/platform/config/written-settings.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { ipv6Groups, isHostName } from './client-address.ts';

const QUERY_MS = 1500;
const TRIES = 2;
const TIMEOUT_MS = 5000; // For all queries of one question; the client waits meanwhile.
const NAME_MS = 2000; // A message waits no longer for the name in its Received field.
const NAMES_MAX = 10; // Of one address: more are not looked at.
const CACHE_TTL_MS = 300_000;
const FAILURE_TTL_MS = 30_000; // A silent resolver must not delay every message of a client.
const CACHE_ENTRIES_MAX = 20_000;

type Answer = 'yes' | 'no' | 'unsure';
type PeerName = { readonly names: readonly string[] } | 'no' | 'unsure';

export interface DnsChecker {
  /** `about`: an address for `peerName`, else a domain. */
  ask(check: DnsCheck, about: string): Promise<Answer>;
  /** The name of an address, if it resolves to that address again (forward-confirmed reverse DNS). */
  nameOf(address: string): Promise<string | null>;
}

/** `server`: `address` or `address:port` of a resolver; without an address in it those of the system are asked. */
export function createDnsChecker(server?: string): DnsChecker {
  const resolver = new Resolver({ timeout: QUERY_MS, tries: TRIES });
  const own = server === undefined ? null : parseHost(server);
  if (own && isIP(own.host) !== 0) {
    const host = isIP(own.host) === 6 ? `[${own.host}]` : own.host;
    resolver.setServers([`${host}:${own.port ?? 53}`]);
  }
  const answers = cache<Answer>(0);
  const peerNames = cache<PeerName>(FAILURE_TTL_MS);

  async function confirmedNames(address: string): Promise<PeerName> {
    if (isIP(address) === 0) return 'unsure';
    const names = await found(resolver.resolvePtr(reverseName(address)));
    if (!Array.isArray(names)) return names;
    const addresses = names.slice(0, NAMES_MAX).map(async (name) => {
      const all = await found(isIP(address) === 6 ? resolver.resolve6(name) : resolver.resolve4(name));
      return Array.isArray(all) ? (all.some((item) => isSame(item, address)) ? 'yes' : 'no') : all;
    });
    const confirmed = await Promise.all(addresses);
    const answer = firstYes(confirmed);
    return answer === 'yes' ? { names: names.filter((_, i) => confirmed[i] === 'yes') } : answer;
  }

  const hasAddress = async (name: string): Promise<Answer> =>
    firstYes(await Promise.all([resolver.resolve4(name), resolver.resolve6(name)].map(isPresent)));

  /** RFC 5321 §5.1; a domain with a null MX takes no mail (RFC 7505 §3). */
  async function acceptsMail(domain: string): Promise<Answer> {
    const servers = await found(resolver.resolveMx(domain));
    if (servers === 'no') return hasAddress(domain);
    if (servers === 'unsure') return 'unsure';
    return servers.some(({ exchange }) => exchange !== '' && exchange !== '.') ? 'yes' : 'no';
  }

  async function runCheck(check: DnsCheck, about: string): Promise<Answer> {
    if (check === 'peerName') {
      const name = await confirmedNames(about);
      return typeof name === 'string' ? name : 'yes';
    }
    if (about.startsWith('[')) return 'yes'; // An address literal needs no DNS.
    const name = domainToASCII(about);
    if (name === '') return 'no';
    return check === 'heloName'
      ? firstYes([await hasAddress(name), await acceptsMail(name)])
      : acceptsMail(name);
  }

  return {
    ask: (check, about) =>
      answers(`${check} ${about.toLowerCase()}`, () => withTimeout(runCheck(check, about), TIMEOUT_MS)),
    async nameOf(address) {
      // The system's resolvers are elsewhere, and know nothing about this machine's loopback address.
      if (own === null && (address === '127.0.0.1' || address === '::1')) return null;
      const name = await peerNames(address, () => withTimeout(confirmedNames(address), NAME_MS));
      return typeof name === 'string' ? null : (name.names.find(isHostName) ?? null);
    },
  };
}

/** Keeps the result of each lookup for a while; a failed one only for `failureMs`. */
function cache<T>(failureMs: number): (key: string, lookUp: () => Promise<T>) => Promise<T> {
  const entries = boundedCache<{ readonly result: Promise<T>; untilMs: number }>(CACHE_ENTRIES_MAX);
  return (key, lookUp) => {
    const known = entries.get(key);
    if (known && performance.now() < known.untilMs) return known.result;
    const entry = { result: lookUp(), untilMs: performance.now() + CACHE_TTL_MS };
    entries.set(key, entry);
    void entry.result.then((result) => {
      if (result === 'unsure') entry.untilMs = performance.now() + failureMs;
    });
    return entry.result;
  };
}

async function found<T>(records: Promise<T[]>): Promise<T[] | 'no' | 'unsure'> {
  try {
    return await records;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOTFOUND' || code === 'ENODATA' ? 'no' : 'unsure';
  }
}

async function isPresent(records: Promise<unknown[]>): Promise<Answer> {
  const all = await found(records);
  return Array.isArray(all) ? (all.length > 0 ? 'yes' : 'no') : all;
}

function firstYes(answers: readonly Answer[]): Answer {
  if (answers.includes('yes')) return 'yes';
  return answers.includes('unsure') ? 'unsure' : 'no';
}

const isSame = (a: string, b: string): boolean => a === b || reverseName(a) === reverseName(b);

/** RFC 1035 §3.5, RFC 3596 §2.5. Node's own `reverse` takes a resolver that is not there for a no. */
function reverseName(address: string): string {
  if (isIP(address) === 4) return `${address.split('.').reverse().join('.')}.in-addr.arpa`;
  return `${[...ipv6Groups(address).join('')].reverse().join('.')}.ip6.arpa`;
}

async function withTimeout<T>(answer: Promise<T>, limitMs: number): Promise<T | 'unsure'> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<'unsure'>((resolve) => {
    timer = setTimeout(() => resolve('unsure'), limitMs);
  });
  try {
    return await Promise.race([answer.catch(() => 'unsure' as const), late]);
  } finally {
    clearTimeout(timer);
  }
}
