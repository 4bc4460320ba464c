/**
 * The resolver used for MX delivery. It shuffles hosts of equal preference (RFC 5321 §5.1), keeps only those that the
 * domain's TLS policy allows (RFC 8461 §4.1, RFC 7672 §2.2) and that are preferred to this gateway, and tracks
 * temporary failures.
 */
import { isIP } from 'node:net';
import { isAllowedIpVersion, type SourceAddressOptions } from '#node/mail/smtp-client/dial-host.ts';
import { LOOP_TEXT, LOOPS_BACK } from '#node/mail/smtp-client/session-error.ts';
import { NO_TLSA, NOT_IN_POLICY } from '#node/mail/smtp-client/tls/tls-failure.ts';
import { NO_REQUIREMENT, type TlsRequirement } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { listNextHopNames, type RequirementSources, resolveTlsRequirement } from '../tls/find-tlsa.ts';

/** Rejects with `code` ENOTFOUND or ENODATA when there is no such record. */
export type ResolveRecords = (domain: string, type: string) => Promise<unknown[]>;

/** The names and addresses under which this gateway may appear in DNS. */
export interface OwnHost {
  readonly names: readonly string[];
  addresses(): readonly string[];
}

export interface MxRecords {
  readonly resolveRecords: ResolveRecords;
  /** A lookup failed temporarily, so the next attempt may find more. */
  readonly hasFailed: boolean;
  /** Addresses were left out because of their IP version. */
  readonly hasExcluded: boolean;
  /** The number of distinct addresses found. */
  readonly addressCount: number;
  /** The TLS requirement for one of the domain's hosts; null if it was never determined, so the host must not be used. */
  getRequirement(host: string): TlsRequirement | null;
  /** The requirement for hosts without DANE. */
  readonly policyRequirement: TlsRequirement;
}

const HOSTS_MAX = 30; // More hosts than this are never needed.

interface MxRecord {
  readonly exchange?: string;
  readonly priority?: number;
}

export function createMxRecords(
  resolve: ResolveRecords,
  rules: RequirementSources,
  self?: OwnHost,
  source: SourceAddressOptions = {},
): MxRecords {
  const { policy, dns } = rules;
  let hasFailed = false;
  let hasExcluded = false;
  const usable = new Set<string>();
  const lookups = new Map<string, Promise<string[]>>();
  const requirements = new Map<string, TlsRequirement>();
  const policyRequirement: TlsRequirement = policy === null ? NO_REQUIREMENT : { kind: 'mta-sts', policy };

  /** The other names that a host's certificate may have; null if the MX records are not DNSSEC-signed. */
  let nextHopNames: readonly string[] | null = null;

  async function query(name: string, type: string): Promise<unknown[]> {
    if (dns === null) return resolve(name, type);
    const answer = await dns(name, type as 'MX' | 'A' | 'AAAA');
    if (type === 'MX') nextHopNames = listNextHopNames(name, answer);
    if (answer.records.length === 0) throw Object.assign(new Error(`no ${type} record`), { code: 'ENODATA' });
    return [...answer.records];
  }

  async function lookUp(name: string, type: string): Promise<unknown[]> {
    try {
      return await query(name, type);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOTFOUND' && code !== 'ENODATA') hasFailed = true;
      else if (type === 'MX') return [];
      throw error;
    }
  }

  /** One DNS query serves both the loop check and the connection. */
  function resolveAddresses(host: string, type: string): Promise<string[]> {
    const key = `${type} ${normaliseHost(host)}`;
    const result = lookups.get(key) ?? (lookUp(host, type) as Promise<string[]>);
    lookups.set(key, result);
    return result;
  }

  /** RFC 5321 §5.1: hosts that are not preferred to this gateway would only send the message back. */
  async function filterPreferredToSelf(records: readonly MxRecord[]): Promise<readonly MxRecord[]> {
    if (self === undefined) return records;
    const local = new Set(self.addresses());
    const isOwn = await Promise.all(
      records.map(async ({ exchange }) => {
        if (!exchange || isIP(exchange)) return local.has(exchange ?? '');
        if (self.names.map(normaliseHost).includes(normaliseHost(exchange))) return true;
        const found = await Promise.all(
          ['A', 'AAAA'].map((type) => resolveAddresses(exchange, type).catch(() => [])),
        );
        return found.flat().some((address) => local.has(address));
      }),
    );
    const first = records[isOwn.indexOf(true)];
    if (first === undefined) return records;
    const preferred = records.filter(({ priority = 0 }) => priority < (first.priority ?? 0));
    if (preferred.length === 0) throw Object.assign(new Error(LOOP_TEXT), { code: LOOPS_BACK });
    return preferred;
  }

  async function usableAddresses(host: string, type: string): Promise<string[]> {
    const resolved = await resolveAddresses(host, type);
    const filtered = resolved.filter((address) => isAllowedIpVersion(address, source));
    hasExcluded ||= filtered.length < resolved.length;
    for (const address of filtered) usable.add(address);
    return filtered;
  }

  async function filterAllowedHosts(hosts: readonly string[]): Promise<Set<string>> {
    let fault: Error | null = null;
    const found = await Promise.all(
      hosts.map(async (host) => {
        const requirement = await resolveTlsRequirement(host, nextHopNames, rules).catch((error: Error) => {
          fault = error;
          hasFailed = true;
          return null;
        });
        if (requirement !== null) requirements.set(normaliseHost(host), requirement);
        return requirement === null ? [] : [host];
      }),
    );
    const allowedHosts = new Set(found.flat());
    if (allowedHosts.size > 0 || hosts.length === 0) return allowedHosts;
    const detail = (fault as Error | null)?.message ?? 'no MX host is in the policy';
    throw Object.assign(new Error(detail), { detail, code: fault === null ? NOT_IN_POLICY : NO_TLSA });
  }

  return {
    async resolveRecords(name, type) {
      if (type !== 'MX') return usableAddresses(name, type);
      const found = mostPreferred((await lookUp(name, type)) as MxRecord[]);
      if (found.length === 0) await filterPreferredToSelf([{ exchange: name }]);
      const records = await filterPreferredToSelf(found);
      const hosts = records.flatMap(({ exchange }) => (exchange ? [exchange] : []));
      // Without MX records, the domain itself is the host.
      const allowedHosts = await filterAllowedHosts(records.length === 0 ? [name] : hosts);
      return shuffle(records.filter(({ exchange }) => !exchange || allowedHosts.has(exchange)));
    },
    get hasFailed() {
      return hasFailed;
    },
    get hasExcluded() {
      return hasExcluded;
    },
    get addressCount() {
      return usable.size;
    },
    // An address literal is not looked up.
    getRequirement: (host) =>
      requirements.get(normaliseHost(host)) ?? (isIP(host) === 0 ? null : policyRequirement),
    policyRequirement,
  };
}

const normaliseHost = (host: string): string => host.toLowerCase().replace(/\.$/, '');

function mostPreferred(records: readonly MxRecord[]): MxRecord[] {
  return records.toSorted((a, b) => (a.priority ?? 0) - (b.priority ?? 0)).slice(0, HOSTS_MAX);
}

/** mx-connect's sort by preference is stable, so this order survives among equals. */
function shuffle<T>(list: readonly T[]): T[] {
  return list
    .map((item) => ({ item, rank: Math.random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
}
