/** One day's counts of TLS sessions, by domain and policy, in the form of a TLS report (RFC 8460 §4.4). No I/O. */

import { toTlsReportType } from '#node/mail/smtp-client/tls/tls-failure.ts';
import type { TlsRequirement } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { formatTlsa } from '#node/mail/smtp-client/tls/tlsa.ts';
import type { PolicyResults, TlsFailureRow } from '#node/storage/queue/tls-results.ts';

const DOMAINS_MAX = 20_000; // A few MB. Mail to further domains is delivered but not counted.
const POLICIES_MAX = 20; // Per domain and day. No legitimate domain changes its policy more often.
const FAILURES_MAX = 50;

export interface TlsSession {
  /** The recipient domain. */
  readonly domain: string;
  readonly requirement: TlsRequirement;
  /** The mail server; empty if none was reached. */
  readonly host: string;
  readonly address: string;
  /** Our source address. */
  readonly from?: string;
  /** Why the connection was unencrypted or violated the policy; null on success. */
  readonly failureCode: string | null;
}

type ResultsByDomain = Readonly<Record<string, PolicyResults[]>>;

export class TlsCounts {
  #results: Map<string, PolicyResults[]>;
  #isChanged = false;

  constructor(results: ResultsByDomain) {
    this.#results = new Map(Object.entries(results));
  }

  replace(results: ResultsByDomain): void {
    this.#results = new Map(Object.entries(results));
  }

  countSession({ domain, requirement, failureCode, ...endpoint }: TlsSession): void {
    const policy = this.#findOrAddPolicy(domain, requirement);
    if (policy === null) return;
    this.#isChanged = true;
    if (failureCode === null) policy.succeeded += 1;
    else {
      policy.failed += 1;
      recordFailure(policy, { type: toTlsReportType(failureCode), code: failureCode, ...endpoint });
    }
  }

  countPolicyFailure(domain: string, type: string): void {
    const policy = this.#findOrAddPolicy(domain, { kind: 'none' });
    if (policy === null) return;
    this.#isChanged = true;
    recordFailure(policy, { type, code: '', host: '', address: '' });
  }

  /** Whether anything has been counted since the previous call. */
  takeChanged(): boolean {
    const isChanged = this.#isChanged;
    this.#isChanged = false;
    return isChanged;
  }

  serialise(): string {
    return JSON.stringify(Object.fromEntries(this.#results));
  }

  /** Returns null if the policy is new and a limit prevents adding it. */
  #findOrAddPolicy(domain: string, requirement: TlsRequirement): PolicyResults | null {
    if (!this.#results.has(domain) && this.#results.size >= DOMAINS_MAX) return null;
    const policies = this.#results.get(domain) ?? [];
    this.#results.set(domain, policies);
    const { type, domain: policyDomain, lines, hosts } = describePolicy(domain, requirement);
    const text = lines.join();
    const existing = policies.find(
      (policy) => policy.type === type && policy.domain === policyDomain && policy.lines.join() === text,
    );
    if (existing) return existing;
    if (policies.length >= POLICIES_MAX) return null;
    const created = { type, domain: policyDomain, lines, hosts, succeeded: 0, failed: 0, faults: [] };
    policies.push(created);
    return created;
  }
}

function recordFailure(policy: PolicyResults, fault: Omit<TlsFailureRow, 'sessions'>): void {
  const { type, code, host, address, from = '' } = fault;
  const isSame = (row: TlsFailureRow): boolean =>
    row.type === type && row.code === code && row.host === host && row.address === address;
  const existing = policy.faults.find(isSame);
  if (existing) existing.sessions += 1;
  else if (policy.faults.length < FAILURES_MAX)
    policy.faults.push({ type, code, host, address, from, sessions: 1 });
}

type Policy = Pick<PolicyResults, 'type' | 'domain' | 'lines' | 'hosts'>;

/** RFC 8460 §4.5, §1.1 */
function describePolicy(domain: string, requirement: TlsRequirement): Policy {
  if (requirement.kind === 'dane')
    return {
      type: 'tlsa',
      domain: requirement.host,
      lines: requirement.records.map(formatTlsa).sort(),
      hosts: [],
    };
  if (requirement.kind === 'none') return { type: 'no-policy-found', domain, lines: [], hosts: [] };
  const { mode, maxAgeS, mx } = requirement.policy;
  const mxLines = mx.map((host) => `mx: ${host}`);
  const lines = ['version: STSv1', `mode: ${mode}`, ...mxLines, `max_age: ${maxAgeS}`];
  return { type: 'sts', domain, lines, hosts: [...mx] };
}
