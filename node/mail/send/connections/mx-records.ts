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

export const createMxRecords = (
  resolve: ResolveRecords,
  rules: RequirementSources,
  ownHost?: OwnHost,
  source: SourceAddressOptions = {},
): MxRecords => new MxLookup(resolve, rules, ownHost, source);

class MxLookup implements MxRecords {
  hasFailed = false;
  hasExcluded = false;
  readonly policyRequirement: TlsRequirement;
  readonly #resolve: ResolveRecords;
  readonly #rules: RequirementSources;
  readonly #ownHost: OwnHost | undefined;
  readonly #source: SourceAddressOptions;
  readonly #addresses = new Set<string>();
  readonly #lookups = new Map<string, Promise<string[]>>();
  readonly #requirements = new Map<string, TlsRequirement>();
  /** The other names that a host's certificate may have; null if the MX records are not DNSSEC-signed. */
  #nextHopNames: readonly string[] | null = null;

  constructor(
    resolve: ResolveRecords,
    rules: RequirementSources,
    ownHost: OwnHost | undefined,
    source: SourceAddressOptions,
  ) {
    const { policy } = rules;
    this.policyRequirement = policy === null ? NO_REQUIREMENT : { kind: 'mta-sts', policy };
    this.#resolve = resolve;
    this.#rules = rules;
    this.#ownHost = ownHost;
    this.#source = source;
  }

  get addressCount(): number {
    return this.#addresses.size;
  }

  getRequirement(host: string): TlsRequirement | null {
    // An address literal is not looked up.
    return this.#requirements.get(normaliseHost(host)) ?? (isIP(host) === 0 ? null : this.policyRequirement);
  }

  async #query(name: string, type: string): Promise<unknown[]> {
    const { dns } = this.#rules;
    if (dns === null) return this.#resolve(name, type);
    const answer = await dns(name, type as 'MX' | 'A' | 'AAAA');
    if (type === 'MX') this.#nextHopNames = listNextHopNames(name, answer);
    if (answer.records.length === 0) throw Object.assign(new Error(`no ${type} record`), { code: 'ENODATA' });
    return [...answer.records];
  }

  async #lookUp(name: string, type: string): Promise<unknown[]> {
    try {
      return await this.#query(name, type);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOTFOUND' && code !== 'ENODATA') this.hasFailed = true;
      else if (type === 'MX') return [];
      throw error;
    }
  }

  /** One DNS query serves both the loop check and the connection. */
  #resolveAddresses(host: string, type: string): Promise<string[]> {
    const key = `${type} ${normaliseHost(host)}`;
    const result = this.#lookups.get(key) ?? (this.#lookUp(host, type) as Promise<string[]>);
    this.#lookups.set(key, result);
    return result;
  }

  /** RFC 5321 §5.1: hosts that are not preferred to this gateway would only send the message back. */
  async #filterPreferredToSelf(records: readonly MxRecord[]): Promise<readonly MxRecord[]> {
    const ownHost = this.#ownHost;
    if (ownHost === undefined) return records;
    const local = new Set(ownHost.addresses());
    const isOwn = await Promise.all(
      records.map(async ({ exchange }) => {
        if (!exchange || isIP(exchange)) return local.has(exchange ?? '');
        if (ownHost.names.map(normaliseHost).includes(normaliseHost(exchange))) return true;
        const found = await Promise.all(
          ['A', 'AAAA'].map((type) => this.#resolveAddresses(exchange, type).catch(() => [])),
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

  async #usableAddresses(host: string, type: string): Promise<string[]> {
    const resolved = await this.#resolveAddresses(host, type);
    const filtered = resolved.filter((address) => isAllowedIpVersion(address, this.#source));
    this.hasExcluded ||= filtered.length < resolved.length;
    for (const address of filtered) this.#addresses.add(address);
    return filtered;
  }

  async #filterAllowedHosts(hosts: readonly string[]): Promise<Set<string>> {
    let fault: Error | null = null;
    const found = await Promise.all(
      hosts.map(async (host) => {
        const requirement = await resolveTlsRequirement(host, this.#nextHopNames, this.#rules).catch(
          (error: Error) => {
            fault = error;
            this.hasFailed = true;
            return null;
          },
        );
        if (requirement !== null) this.#requirements.set(normaliseHost(host), requirement);
        return requirement === null ? [] : [host];
      }),
    );
    const allowedHosts = new Set(found.flat());
    if (allowedHosts.size > 0 || hosts.length === 0) return allowedHosts;
    const detail = (fault as Error | null)?.message ?? 'no MX host is in the policy';
    throw Object.assign(new Error(detail), { detail, code: fault === null ? NOT_IN_POLICY : NO_TLSA });
  }

  readonly resolveRecords: ResolveRecords = async (name, type) => {
    if (type !== 'MX') return this.#usableAddresses(name, type);
    const found = mostPreferred((await this.#lookUp(name, type)) as MxRecord[]);
    if (found.length === 0) await this.#filterPreferredToSelf([{ exchange: name }]);
    const records = await this.#filterPreferredToSelf(found);
    const hosts = records.flatMap(({ exchange }) => (exchange ? [exchange] : []));
    // Without MX records, the domain itself is the host.
    const allowedHosts = await this.#filterAllowedHosts(records.length === 0 ? [name] : hosts);
    return shuffle(records.filter(({ exchange }) => !exchange || allowedHosts.has(exchange)));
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
