/**
 * Outbound TLS: checks a domain's policies, and reports the statistics that `send` has collected on this gateway.
 */

import { domainToASCII } from 'node:url';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { VerifiedTlsLevel } from '#domain/policy/facts.ts';
import { formatReason, type Reason } from '#domain/policy/reasons.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { createRouter, type DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import {
  effectiveTlsLevel,
  getPeerAuthentication,
  type TlsLevel,
  type TlsRequirement,
} from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { formatTlsa } from '#node/mail/smtp-client/tls/tlsa.ts';
import { createFetchResolver, type DomainTls, lookUpDomainTls } from '#node/mail/tls-method/domain-tls.ts';
import { createTlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { listTlsReports } from '#node/mail/tls-reports/report-folder.ts';
import { parseReportUris, type ReportUri } from '#node/mail/tls-reports/send-reports.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { secureDnsFromSettings } from '#node/platform/fetch/secure-dns.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import {
  listResultDays,
  type PolicyResults,
  readTlsResults,
  type TlsFailureRow,
} from '#node/storage/queue/tls-results.ts';

/**
 * `proven`: encrypted to an authenticated server. `named`: encrypted to a server with a valid certificate for a name
 * from unsigned DNS. `encrypted`: encrypted without authentication. `offered`: encrypted if the server offers TLS.
 * `clear`: unencrypted. `closed`: mail cannot be delivered.
 */
export type TransportSecurity = 'proven' | 'named' | 'encrypted' | 'offered' | 'clear' | 'closed';

export interface HostTlsCheck {
  readonly host: string;
  /** How mail to this host would be protected. */
  readonly safety: TransportSecurity;
  /** The domain's authentication mechanism; empty if it has none. */
  readonly by: 'dane' | 'mta-sts' | '';
  /** TLSA records in zone file format. */
  readonly tlsa: readonly string[];
  /** Why mail cannot be delivered to this host now; empty if it can. */
  readonly problem: string;
}

export interface DomainTlsCheck {
  readonly domain: string;
  /** The weakest level among the usable hosts. */
  readonly safety: TransportSecurity;
  /** Why there is no usable host; empty if there is one. */
  readonly problem: string;
  /** The route that overrides the domain's MX records; null if DNS is used. */
  readonly route: { readonly host: string; readonly port: number; readonly level: string } | null;
  readonly hosts: readonly HostTlsCheck[];
  readonly mtaSts: { readonly mode: string; readonly mx: readonly string[]; readonly days: number } | null;
  /** Whether the MX lookup is DNSSEC-signed. Null if there is no validating resolver, in which case DANE is off. */
  readonly isSigned: boolean | null;
  /** The domain's TLS reporting addresses. */
  readonly reports: readonly string[];
  /** Whether a rule can choose the `tls` method for the domain. Cloud mail servers and named routes are not considered. */
  readonly method?: TlsMethodCheck;
}

interface TlsMethodCheck {
  /** Null if the method is not possible. */
  readonly level: VerifiedTlsLevel | null;
  /** Why it is not possible; empty if it is. */
  readonly cause: string;
  readonly causeCode: Reason;
}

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

const SECONDS_PER_DAY = 86_400;
const SECURITY_ORDER: readonly TransportSecurity[] = [
  'proven',
  'named',
  'encrypted',
  'offered',
  'clear',
  'closed',
];
const SECURITY_BY_TLS_LEVEL = {
  none: 'clear',
  opportunistic: 'offered',
  mandatory: 'encrypted',
  verified: 'proven',
} as const satisfies Record<TlsLevel, TransportSecurity>;

export type RouteDeps = Pick<ProcessContext, 'settings' | 'layout' | 'log'> & { readonly fetch: FetchPort };

/** Determines how mail to a domain would be protected in transit, using the same logic as `send`. */
async function checkRoute(domain: string, deps: RouteDeps): Promise<DomainTlsCheck> {
  const { settings, fetch } = deps;
  const address = `postmaster@${domain}`;
  const spec = createRouter(settings.send.routes)(address, false);
  const checkTlsMethod = async (domainTls?: DomainTls): Promise<TlsMethodCheck> => {
    const { level, cause } = await createTlsLookup(deps)(address, domainTls && { domainTls });
    return { level, cause: formatReason(cause), causeCode: cause };
  };
  if (spec.target.kind === 'host')
    return { ...describeFixedRoute(domain, spec, spec.target.host), method: await checkTlsMethod() };
  const target = spec.target.domain;
  const domainTls = await lookUpDomainTls(target, spec.port, deps);
  const { policy, mx } = domainTls;
  const reports = await createFetchResolver(fetch)(`_smtp._tls.${target}`, 'TXT').then(
    joinTxtRecords,
    () => [],
  );
  const hosts = domainTls.hosts.map(({ host, requirement }) => describeHost(host, requirement, spec.tls));
  const usableHosts = hosts.filter(({ safety: security }) => security !== 'closed');
  const hostProblem = usableHosts.length > 0 ? '' : (hosts[0]?.problem ?? 'it accepts no mail');
  return {
    domain,
    route: null,
    mtaSts: policy && {
      mode: policy.mode,
      mx: policy.mx,
      days: Math.round(policy.maxAgeS / SECONDS_PER_DAY),
    },
    reports: parseReportUris(reports).map(formatUri),
    hosts,
    isSigned: secureDnsFromSettings(settings) === null ? null : !(mx instanceof Error) && mx.isSecure,
    safety: weakestSecurity(usableHosts.map(({ safety: security }) => security)),
    problem: mx instanceof Error ? mx.message : hostProblem,
    method: await checkTlsMethod(domainTls),
  };
}

function describeFixedRoute(domain: string, { port, tls }: DestinationSpec, host: string): DomainTlsCheck {
  const emptyFields = { hosts: [], mtaSts: null, isSigned: null, reports: [], problem: '' } as const;
  return { domain, safety: SECURITY_BY_TLS_LEVEL[tls], route: { host, port, level: tls }, ...emptyFields };
}

const joinTxtRecords = ({ records }: { records: readonly unknown[] }): string[] =>
  (records as string[][]).map((strings) => strings.join(''));

const formatUri = (uri: ReportUri): string => (uri.kind === 'mail' ? uri.address : uri.url);

function describeHost(
  host: string,
  requirement: TlsRequirement | Error | null,
  route: TlsLevel,
): HostTlsCheck {
  if (requirement === null || requirement instanceof Error) {
    const problem = requirement?.message ?? "it is not listed in the domain's MTA-STS policy";
    return { host, safety: 'closed', by: '', tlsa: [], problem };
  }
  const level = effectiveTlsLevel(requirement, route);
  const authentication = getPeerAuthentication(requirement, level);
  const authenticatedSecurity = authentication === 'certificate' ? 'named' : 'proven';
  const mechanismWithoutDane = authentication === 'mta-sts' ? 'mta-sts' : '';
  return {
    host,
    safety: authentication === null ? SECURITY_BY_TLS_LEVEL[level] : authenticatedSecurity,
    by: requirement.kind === 'dane' ? 'dane' : mechanismWithoutDane,
    tlsa: requirement.kind === 'dane' ? requirement.records.map(formatTlsa) : [],
    problem: '',
  };
}

const weakestSecurity = (levels: readonly TransportSecurity[]): TransportSecurity =>
  SECURITY_ORDER.findLast((security) => levels.includes(security)) ?? 'closed';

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
      const rows = [...byDomain].map(([domain, entries]) => ({
        ...sumResults(
          domain,
          entries.map(({ policy }) => policy),
        ),
        by: [...new Set(entries.map(({ report }) => report.signingDomain ?? report.organisation))].slice(
          0,
          REPORTERS_MAX,
        ),
        isUnproven: entries.some(({ report }) => report.signingDomain === undefined),
      }));
      return rows.sort((a, b) => b.failed - a.failed || b.succeeded - a.succeeded).slice(0, DOMAINS_MAX);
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
      rows.sort((a, b) => b.failed - a.failed || b.succeeded - a.succeeded);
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

const sum = (rows: readonly { succeeded: number; failed: number }[], field: 'succeeded' | 'failed'): number =>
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
