/** What would protect a mail to a domain on its way, found as `send` finds it. */
import { join } from 'node:path';
import { type ReportUri, reportUris } from '#node/mail/protect/tls-reports/send-reports.ts';
import { type DestinationSpec, routesBy } from '#node/mail/routing/mailer-table.ts';
import { demandAt } from '#node/mail/send/tls/find-tlsa.ts';
import { keptPolicies } from '#node/mail/send/tls/sts-policies.ts';
import { parseStsPolicy, type StsPolicy, stsIdIn } from '#node/mail/smtp-client/tls/sts-policy.ts';
import {
  levelFor,
  proofOf,
  type TlsDemand,
  type TlsLevel,
} from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { textOf } from '#node/mail/smtp-client/tls/tlsa.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { DnsFault, type SecureDns, secureDnsOf } from '#node/platform/fetch/secure-dns.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { HostWay, WayCheck, WaySafety } from './tls-out-types.ts';

const HOSTS_MAX = 30;
const POLICY_LIMITS = { timeoutMs: 15_000, bytesMax: 64 * 1024 }; // Somebody waits for it.
const HTTP_OK = 200;
const DAY_S = 86_400;
const SAFETIES: readonly WaySafety[] = ['proven', 'named', 'encrypted', 'offered', 'clear', 'closed'];
const BY_LEVEL = {
  none: 'clear',
  opportunistic: 'offered',
  mandatory: 'encrypted',
  verified: 'proven',
} as const satisfies Record<TlsLevel, WaySafety>;

export type RouteDeps = Pick<ProcessContext, 'settings' | 'layout' | 'log'> & { readonly fetch: FetchPort };

export async function checkRoute(domain: string, deps: RouteDeps): Promise<WayCheck> {
  const { settings, fetch } = deps;
  const spec = routesBy(settings.send.routes)(`postmaster@${domain}`, false);
  if (spec.way.kind === 'host') return routed(domain, spec, spec.way.host);
  const dns = dnsBy(fetch);
  const target = spec.way.domain;
  const policy = settings.send.mtaSts ? await policyOf(target, dns, deps) : null;
  const reports = await dns(`_smtp._tls.${target}`, 'TXT').then(textsIn, () => []);
  const validates = secureDnsOf(settings) !== null;
  const about = {
    domain,
    route: null,
    mtaSts: policy && { mode: policy.mode, mx: policy.mx, days: Math.round(policy.maxAgeS / DAY_S) },
    reports: reportUris(reports).map(uriText),
  };
  const mx = await dns(target, 'MX').catch((error: Error) => error);
  if (mx instanceof Error) {
    const nothing = { hosts: [], isSigned: validates ? false : null } as const;
    return { ...about, ...nothing, safety: 'closed', problem: mx.message };
  }
  const names = hostsIn(mx.records, target);
  const nextHop = mx.isSecure ? [...new Set([target, mx.owner])] : null;
  const rules = { port: spec.port, policy, dns: validates ? dns : null };
  const hosts = await Promise.all(
    names.map(async (host) => {
      const demand = await demandAt(host, nextHop, rules).catch((error: Error) => error);
      return authorizationUrl(host, demand, spec.tls);
    }),
  );
  const open = hosts.filter(({ safety }) => safety !== 'closed');
  const problem =
    names.length === 0 ? 'it accepts no mail' : open.length === 0 ? (hosts[0]?.problem ?? '') : '';
  const isSigned = validates ? mx.isSecure : null;
  return { ...about, hosts, isSigned, safety: worst(open.map(({ safety }) => safety)), problem };
}

function routed(domain: string, { port, tls }: DestinationSpec, host: string): WayCheck {
  const nothing = { hosts: [], mtaSts: null, isSigned: null, reports: [], problem: '' } as const;
  return { domain, safety: BY_LEVEL[tls], route: { host, port, level: tls }, ...nothing };
}

/** By the process that may reach the network. */
function dnsBy(fetch: Pick<FetchPort, 'secureRecords'>): SecureDns {
  return async (name, type) => {
    const end = await fetch.secureRecords({ name, type });
    if (end.kind !== 'ok') throw new DnsFault(end.detail);
    return end;
  };
}

const textsIn = ({ records }: { records: readonly unknown[] }): string[] =>
  (records as string[][]).map((strings) => strings.join(''));

const uriText = (uri: ReportUri): string => (uri.kind === 'mail' ? uri.address : uri.url);

/** In the order in which they are tried; the domain itself where it names none (RFC 5321 §5.1). */
function hostsIn(records: readonly unknown[], domain: string): string[] {
  const found = [...(records as { exchange: string; priority: number }[])]
    .sort((a, b) => a.priority - b.priority)
    .map(({ exchange }) => exchange);
  return found.length === 0 ? [domain] : found.filter((host) => host !== '').slice(0, HOSTS_MAX);
}

/** What is announced now; else what `send` has kept of it. */
async function policyOf(
  domain: string,
  dns: SecureDns,
  { fetch, layout, log }: RouteDeps,
): Promise<StsPolicy | null> {
  const kept = keptPolicies(join(layout.queueState, 'mta-sts.json'), Date.now, log).valid(domain);
  const id = await dns(`_mta-sts.${domain}`, 'TXT').then(
    ({ records }) => stsIdIn(records as string[][]),
    () => null,
  );
  const now = id === null || id === kept?.id ? null : await publishedPolicy(domain, fetch);
  const policy = now ?? kept;
  return policy?.mode === 'none' ? null : policy;
}

async function publishedPolicy(
  domain: string,
  fetch: Pick<FetchPort, 'exchange'>,
): Promise<StsPolicy | null> {
  const url = `https://mta-sts.${domain}/.well-known/mta-sts.txt`;
  const end = await fetch.exchange({ method: 'GET', url, headers: {}, redirects: 'none', ...POLICY_LIMITS });
  if (end.kind !== 'ok' || end.status !== HTTP_OK) return null;
  return /^text\/plain\b/i.test(end.headers['content-type']?.[0] ?? '')
    ? parseStsPolicy(Buffer.from(end.bytes).toString())
    : null;
}

function authorizationUrl(host: string, demand: TlsDemand | Error | null, route: TlsLevel): HostWay {
  if (demand === null || demand instanceof Error) {
    const problem = demand?.message ?? "the domain's MTA-STS policy does not name it";
    return { host, safety: 'closed', by: '', tlsa: [], problem };
  }
  const level = levelFor(demand, route);
  const proof = proofOf(demand, level);
  return {
    host,
    safety: proof === null ? BY_LEVEL[level] : proof === 'certificate' ? 'named' : 'proven',
    by: demand.kind === 'dane' ? 'dane' : proof === 'mta-sts' ? 'mta-sts' : '',
    tlsa: demand.kind === 'dane' ? demand.records.map(textOf) : [],
    problem: '',
  };
}

const worst = (all: readonly WaySafety[]): WaySafety =>
  all.reduce<WaySafety>(
    (item, other) => (SAFETIES.indexOf(other) > SAFETIES.indexOf(item) ? other : item),
    all[0] ?? 'closed',
  );
