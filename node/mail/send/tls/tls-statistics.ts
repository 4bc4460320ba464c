/**
 * Counts the TLS outcome of each connection to other domains' mail servers, for TLS reports (RFC 8460) and the admin
 * UI. The counts are saved periodically, so a crash loses at most a minute.
 */

import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { toTlsReportType } from '#node/mail/smtp-client/tls/tls-failure.ts';
import type { TlsRequirement } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { formatTlsa } from '#node/mail/smtp-client/tls/tlsa.ts';
import { createRetentionClock } from '#node/platform/clock/retention-clock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import {
  formatUtcDay,
  listResultDays,
  type PolicyResults,
  readTlsResults,
  type TlsFailureRow,
  tlsResultsFile,
  tlsResultsFolder,
} from '#node/storage/queue/tls-results.ts';

const WRITE_INTERVAL_MS = 60_000;
const RETENTION_DAYS = 30;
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

export interface TlsStatistics {
  record(session: TlsSession): void;
  /** Records that a domain's policy could not be fetched. `type` is from RFC 8460 §4.3.2.2. */
  recordPolicyFailure(domain: string, type: string): void;
  stop(): Promise<void>;
}

export function openTlsStatistics(layout: Layout, now: () => number, log: Log): TlsStatistics {
  let day = formatUtcDay(now());
  let results = new Map(Object.entries(readTlsResults(layout, day)));
  let isChanged = false;
  const writeLock = new Lock();
  const clock = createRetentionClock(join(tlsResultsFolder(layout), 'retention-clock.json'));

  async function write(): Promise<void> {
    if (!isChanged) return;
    isChanged = false;
    const path = tlsResultsFile(layout, day);
    try {
      mkdirSync(tlsResultsFolder(layout), { recursive: true, mode: FOLDER_MODE });
      await writeFile(`${path}.tmp`, JSON.stringify(Object.fromEntries(results)), { mode: FILE_MODE });
      renameSync(`${path}.tmp`, path);
    } catch (error) {
      log.warn({ error: (error as Error).message }, 'cannot write TLS statistics');
    }
  }

  const save = (): Promise<void> => writeLock.run(write);

  /** Saves the counts, and completes the previous day's file before starting a new day. */
  async function rotate(): Promise<void> {
    await save();
    const today = formatUtcDay(now());
    if (today === day) return;
    await save();
    day = today;
    results = new Map(Object.entries(readTlsResults(layout, day)));
  }

  function deleteExpired(): void {
    const days = listResultDays(layout);
    const nowMs = now();
    if (days.length === 0 || !clock.allowsDeletion(nowMs)) return;
    const oldest = formatUtcDay(nowMs - RETENTION_DAYS * DAY_MS);
    for (const storedDay of days) if (storedDay < oldest) rmSync(tlsResultsFile(layout, storedDay));
  }

  const jobs = startJobs(log, [
    { name: 'save TLS statistics', intervalMs: WRITE_INTERVAL_MS, run: rotate },
    {
      name: 'delete expired TLS statistics',
      intervalMs: WRITE_INTERVAL_MS,
      runAtStart: true,
      run: deleteExpired,
    },
  ]);
  return {
    record({ domain, requirement, failureCode, ...endpoint }) {
      const policy = findOrAddPolicy(results, domain, requirement);
      if (policy === null) return;
      isChanged = true;
      if (failureCode === null) policy.succeeded += 1;
      else {
        policy.failed += 1;
        recordFailure(policy, { type: toTlsReportType(failureCode), code: failureCode, ...endpoint });
      }
    },
    recordPolicyFailure(domain, type) {
      const policy = findOrAddPolicy(results, domain, { kind: 'none' });
      if (policy === null) return;
      isChanged = true;
      recordFailure(policy, { type, code: '', host: '', address: '' });
    },
    async stop() {
      await jobs.stop();
      await rotate();
    },
  };
}

/** Adds the policy to the day's results if it is new. Returns null if a limit prevents that. */
function findOrAddPolicy(
  results: Map<string, PolicyResults[]>,
  domain: string,
  requirement: TlsRequirement,
): PolicyResults | null {
  if (!results.has(domain) && results.size >= DOMAINS_MAX) return null;
  const policies = results.get(domain) ?? [];
  results.set(domain, policies);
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
