/** Checks the TLS policies of a recipient domain: its route, DANE, MTA-STS and TLS reporting. */

import type { VerifiedTlsLevel } from '#domain/policy/facts.ts';
import { formatReason, type Reason } from '#domain/policy/reasons.ts';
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
import { parseReportUris, type ReportUri } from '#node/mail/tls-reports/send-reports.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { secureDnsFromSettings } from '#node/platform/fetch/secure-dns.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';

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
export async function checkRoute(domain: string, deps: RouteDeps): Promise<DomainTlsCheck> {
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
