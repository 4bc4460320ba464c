/**
 * Outbound TLS: checks a domain's policies, and reports the statistics that `send` has collected on this gateway.
 */

import { domainToASCII } from 'node:url';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { listTlsReports } from '#node/mail/tls-reports/report-folder.ts';
import {
  listResultDays,
  type PolicyResults,
  readTlsResults,
  type TlsFailureRow,
} from '#node/storage/queue/tls-results.ts';
import { checkRoute, type DomainTlsCheck, type RouteDeps } from './check-route.ts';

/** Results for one domain over the requested days. */
export interface DomainTlsResults {
  readonly domain: string;
  readonly succeeded: number;
  readonly failed: number;
  /** The policy types that applied: `tlsa`, `sts`. Empty if there was none. */
  readonly policies: readonly string[];
  readonly faults: readonly {
    readonly type: string;
    readonly host: string;
    readonly code: string;
    readonly sessions: number;
  }[];
}

export interface TlsStatistics {
  readonly days: readonly string[];
  readonly succeeded: number;
  readonly failed: number;
  /** Domains with the most failures first, then those with the most connections. */
  readonly domains: readonly DomainTlsResults[];
  /** Whether `domains` is truncated. */
  readonly isCut: boolean;
  /** Whether TLS reports are sent to domains that request them. */
  readonly reports: boolean;
}

/** What other senders report about TLS connections to one of our domains. */
export interface ReportedTlsResults extends Omit<DomainTlsResults, 'policies'> {
  /** The reporters: the signing domain of a verified report, otherwise the organisation that it names. */
  readonly by: readonly string[];
  /** Whether some reports lacked a verified signature. */
  readonly isUnproven: boolean;
}

const DOMAINS_MAX = 5_000; // Enough for a large company's partners; half a megabyte.
const FAULTS_MAX = 10;
const REPORTERS_MAX = 20;
const DOMAIN_PATTERN = /^[a-z0-9_-]+(?:\.[a-z0-9_-]+)+$/;

export function createTlsOutService(deps: RouteDeps) {
  return {
    /** Queries DNS and the domain's web server, without connecting to a mail server. */
    async check({ domain: input }: { domain: string }): Promise<DomainTlsCheck> {
      // Accept a pasted address and use its domain.
      const domain = domainToASCII(input.slice(input.lastIndexOf('@') + 1).trim()).toLowerCase();
      if (!DOMAIN_PATTERN.test(domain)) throw new AdminRefusal('malformed', 'input.notDomain');
      return checkRoute(domain, deps);
    },
    /** Based on the TLS reports that passed through this gateway. */
    async listReportedResults({ days }: { days: number }): Promise<readonly ReportedTlsResults[]> {
      const reports = listTlsReports(deps.layout, Date.now() - days * DAY_MS);
      const byDomain = Map.groupBy(
        reports.flatMap((report) => report.policies.map((policy) => ({ report, policy }))),
        ({ policy }) => policy.domain,
      );
      const rows = [...byDomain].map(([domain, entries]) => {
        const policies = entries.map(({ policy }) => policy);
        const reporters = new Set(entries.map(({ report }) => report.signingDomain ?? report.organisation));
        return {
          ...sumResults(domain, policies),
          by: [...reporters].slice(0, REPORTERS_MAX),
          isUnproven: entries.some(({ report }) => report.signingDomain === undefined),
        };
      });
      return rows.sort(byFailuresThenVolume).slice(0, DOMAINS_MAX);
    },
    /** Covers this gateway only. */
    async statistics({ days: dayCount }: { days: number }): Promise<TlsStatistics> {
      const days = listResultDays(deps.layout).slice(-dayCount);
      const resultsByDomain = new Map<string, PolicyResults[]>();
      for (const day of days) {
        for (const [domain, results] of Object.entries(readTlsResults(deps.layout, day)))
          resultsByDomain.set(domain, [...(resultsByDomain.get(domain) ?? []), ...results]);
      }
      const rows = [...resultsByDomain].map(([domain, results]) => sumResults(domain, results));
      rows.sort(byFailuresThenVolume);
      return {
        days,
        succeeded: sum(rows, 'succeeded'),
        failed: sum(rows, 'failed'),
        domains: rows.slice(0, DOMAINS_MAX),
        isCut: rows.length > DOMAINS_MAX,
        reports: deps.settings.send.tlsReports !== undefined,
      };
    },
  };
}

type Totals = Pick<DomainTlsResults, 'succeeded' | 'failed'>;

const byFailuresThenVolume = (a: Totals, b: Totals): number =>
  b.failed - a.failed || b.succeeded - a.succeeded;

const sum = (rows: readonly Totals[], field: keyof Totals): number =>
  rows.reduce((count, row) => count + row[field], 0);

type PolicyCounts = Pick<PolicyResults, 'succeeded' | 'failed'> & {
  readonly type: string;
  readonly faults: readonly Omit<TlsFailureRow, 'address'>[];
};

function sumResults(domain: string, results: readonly PolicyCounts[]): DomainTlsResults {
  const faults = new Map<string, { type: string; host: string; code: string; sessions: number }>();
  for (const { type, host, code, sessions } of results.flatMap((item) => item.faults)) {
    const key = `${type} ${host} ${code}`;
    faults.set(key, { type, host, code, sessions: sessions + (faults.get(key)?.sessions ?? 0) });
  }
  const types = results.filter(({ type }) => type !== 'no-policy-found').map(({ type }) => type);
  return {
    domain,
    succeeded: sum(results, 'succeeded'),
    failed: sum(results, 'failed'),
    policies: [...new Set(types)],
    faults: [...faults.values()].sort((a, b) => b.sessions - a.sessions).slice(0, FAULTS_MAX),
  };
}
