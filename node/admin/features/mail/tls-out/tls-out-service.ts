/** TLS on the way out: a look at a domain, and what `send` has counted on this gateway. */
import { domainToASCII } from 'node:url';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { keptTlsReports } from '#node/mail/protect/tls-received/store-report.ts';
import {
  daysWithResults,
  type PolicyResults,
  readTlsResults,
  type TlsFaultRow,
} from '#node/storage/queue/tls-results.ts';
import { checkRoute, type RouteDeps } from './check-route.ts';
import type { ReportedWay, WayCheck, WayResults, WayStatistics } from './tls-out-types.ts';

const DOMAINS_SHOWN = 5_000; // The partners of a large company; half a megabyte.
const FAULTS_SHOWN = 10;
const REPORTERS_SHOWN = 20;
const DOMAIN = /^[a-z0-9_-]+(?:\.[a-z0-9_-]+)+$/;

export type TlsOutService = ReturnType<typeof tlsOutService>;

export function tlsOutService(deps: RouteDeps) {
  return {
    /** Asks DNS and the domain's web server; sends no mail, connects to no mail server. */
    async check({ domain: written }: { domain: string }): Promise<WayCheck> {
      // Whoever pastes an address means its domain.
      const domain = domainToASCII(written.slice(written.lastIndexOf('@') + 1).trim()).toLowerCase();
      if (!DOMAIN.test(domain)) throw new AdminRefusal('malformed', 'This is not a domain name.');
      return checkRoute(domain, deps);
    },
    /** From reports that came through this gateway. */
    async reported({ days }: { days: number }): Promise<readonly ReportedWay[]> {
      const reports = keptTlsReports(deps.layout, Date.now() - days * DAY_MS);
      const ways = Map.groupBy(
        reports.flatMap((report) => report.policies.map((policy) => ({ report, policy }))),
        ({ policy }) => policy.domain,
      );
      const all = [...ways].map(([domain, found]) => ({
        ...summed(
          domain,
          found.map(({ policy }) => policy),
        ),
        by: [...new Set(found.map(({ report }) => report.organisation))].slice(0, REPORTERS_SHOWN),
        isUnproven: found.some(({ report }) => !report.isProven),
      }));
      return all.sort((a, b) => b.failed - a.failed || b.succeeded - a.succeeded).slice(0, DOMAINS_SHOWN);
    },
    /** Of this gateway. */
    async statistics({ days: wanted }: { days: number }): Promise<WayStatistics> {
      const days = daysWithResults(deps.layout).slice(-wanted);
      const found = new Map<string, PolicyResults[]>();
      for (const day of days) {
        for (const [domain, results] of Object.entries(readTlsResults(deps.layout, day)))
          found.set(domain, [...(found.get(domain) ?? []), ...results]);
      }
      const all = [...found].map(([domain, results]) => summed(domain, results));
      all.sort((a, b) => b.failed - a.failed || b.succeeded - a.succeeded);
      return {
        days,
        succeeded: sum(all, 'succeeded'),
        failed: sum(all, 'failed'),
        domains: all.slice(0, DOMAINS_SHOWN),
        isCut: all.length > DOMAINS_SHOWN,
        reports: deps.settings.send.tlsReports !== undefined,
      };
    },
  };
}

const sum = (rows: readonly { succeeded: number; failed: number }[], what: 'succeeded' | 'failed'): number =>
  rows.reduce((count, row) => count + row[what], 0);

type Counted = Pick<PolicyResults, 'succeeded' | 'failed'> & {
  readonly type: string;
  readonly faults: readonly Omit<TlsFaultRow, 'address'>[];
};

function summed(domain: string, results: readonly Counted[]): WayResults {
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
    faults: [...faults.values()].sort((a, b) => b.sessions - a.sessions).slice(0, FAULTS_SHOWN),
  };
}
