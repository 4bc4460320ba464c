/**
 * Opens a TCP connection to a destination: the host from the mailer table, or the best reachable MX.
 *
 * Implements RFC 5321 §5.1 (MX preference, A/AAAA fallback, all addresses of a host), RFC 7505 (null MX) and RFC 8461
 * (MTA-STS). An MX may not point to a private or local address, so that external DNS cannot direct the gateway at
 * internal hosts; those belong in the mailer table. If a domain's best MX is the gateway itself, its mail is deferred
 * until it has a route.
 *
 * Rejects with `DialError`, which is permanent only if DNS says that the domain accepts no mail or has only unusable
 * addresses.
 */

import { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { type DestinationSpec, type Hop, hopKey } from '#node/mail/routing/mailer-table.ts';
import { type DeliveryResult, localResult } from '#node/mail/smtp-client/delivery-result.ts';
import {
  DialError,
  type DialedConnection,
  type DialOptions,
  dialHost,
  formatServer,
  type SourceAddressOptions,
} from '#node/mail/smtp-client/dial-host.ts';
import { LOOP_TEXT, LOOPS_BACK } from '#node/mail/smtp-client/session-error.ts';
import { NO_TLSA, NOT_IN_POLICY } from '#node/mail/smtp-client/tls/tls-failure.ts';
import { isSameRequirement, type TlsRequirement } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import type { SecureDns } from '#node/platform/fetch/secure-dns.ts';
import { listNextHopNames, resolveTlsRequirement } from '../tls/find-tlsa.ts';
import type { StsPolicies } from '../tls/sts-policies.ts';
import { createMxRecords, type OwnHost, type ResolveRecords } from './mx-records.ts';

const BACKOFF_MS = 60_000;

export type Dial = (spec: DestinationSpec, options: DialOptions) => Promise<DialedConnection>;

export interface MxResolver {
  readonly resolveRecords: ResolveRecords;
  readonly blockLocalAddresses: boolean;
  /** Without it, an MX host is recognised as this gateway only by its EHLO reply. */
  readonly ownHost?: OwnHost | undefined;
  /** Null if MTA-STS is disabled. */
  readonly policies: Pick<StsPolicies, 'getPolicy'> | null;
  /** Null if no validating resolver is configured, which disables DANE. */
  readonly dns: SecureDns | null;
  readonly ignoresDane?: boolean;
  /** Called if no MX host meets the domain's policy. `failureCode` is a code from node/mail/smtp-client/tls/tls-failure.ts. */
  readonly onNoHostAllowed?: (domain: string, requirement: TlsRequirement, failureCode: string) => void;
}

/** Three tries with doubling timeouts, so that unresponsive DNS costs 30 seconds rather than minutes. */
const systemResolver = new Resolver({ timeout: 4000, tries: 3 });

export const resolveWithSystemDns: ResolveRecords = async (domain, type) =>
  (await systemResolver.resolve(domain, type)) as unknown[];

/** `source` applies to SMTP connections to other servers. */
export function createDial(mx: MxResolver, source: SourceAddressOptions = {}): Dial {
  return async (spec, dialOptions) => {
    const { target, port } = spec;
    const options = spec.isOwnListener || spec.webmail ? dialOptions : { ...dialOptions, source };
    if (target.kind === 'host') return dialHost(target.host, port, options);
    try {
      const dialled = await dialMx(target.domain, port, options, adaptResolver(spec, mx));
      return target.isNamed ? dialled : { ...dialled, recipientDomain: target.domain };
    } catch (error) {
      throw target.isNamed ? asTemporary(error) : error;
    }
  };
}

function adaptResolver({ target, ignoresTlsPolicy }: DestinationSpec, mx: MxResolver): MxResolver {
  // A domain named in the mailer table may have internal MX hosts.
  const isNamed = target.kind === 'mx' && target.isNamed === true;
  return {
    ...mx,
    ...(ignoresTlsPolicy ? { policies: null, ignoresDane: true } : {}),
    ...(isNamed ? { blockLocalAddresses: false, ownHost: undefined } : {}),
  };
}

/** A domain named in the mailer table is expected to exist, so its failures are temporary. */
function asTemporary(error: unknown): unknown {
  if (!(error instanceof DialError) || error.result.outcome === 'deferred') return error;
  const { status, text } = error.result;
  return new DialError(localResult('deferred', status.replace(/^5/, '4'), text));
}

/** The properties that mx-connect adds to its errors. */
interface MxError extends Error {
  readonly code?: string;
  readonly category?: string;
  readonly temporary?: boolean;
  /** Our own readable description. */
  readonly detail?: string;
}

async function dialMx(
  domain: string,
  port: number,
  options: DialOptions,
  mx: MxResolver,
): Promise<DialedConnection> {
  const { source = {} } = options;
  const policy = (await mx.policies?.getPolicy(domain)) ?? null;
  const { dns, ignoresDane = false } = mx;
  const records = createMxRecords(mx.resolveRecords, { port, policy, dns, ignoresDane }, mx.ownHost, source);
  // Loaded lazily. A gateway with a route for every next hop never needs it.
  const { default: mxConnect } = await import('mx-connect');
  try {
    const connection = await mxConnect({
      target: domain,
      port,
      maxConnectTime: options.connectTimeoutMs,
      ignoreMXHosts: options.excludedServers.flatMap((server) => {
        const address = server.slice(1, server.lastIndexOf(']'));
        return server === formatServer({ address, port }) ? [address] : [];
      }),
      localAddressIPv4: source.bindAddress,
      localAddressIPv6: source.bindAddress6,
      dnsOptions: { resolveRecords: records.resolveRecords, blockLocalAddresses: mx.blockLocalAddresses },
    });
    connection.socket.setNoDelay(true);
    const { socket, hostname, host } = connection;
    const requirement = records.getRequirement(hostname);
    if (requirement === null) {
      socket.destroy();
      throw new Error(`the TLS requirements of ${domain} for ${hostname} are unknown`);
    }
    return {
      socket,
      hostname,
      address: host,
      port: connection.port,
      sourceAddress: socket.localAddress,
      requirement,
      isRequirementCurrent: () =>
        lookUpRequirement(domain, hostname, port, mx).then(
          (current) => current !== null && isSameRequirement(current, requirement),
          () => false,
        ),
      hasOtherServers: records.addressCount > 1,
    };
  } catch (error) {
    const { code } = error as MxError;
    if (code === NO_TLSA || code === NOT_IN_POLICY)
      mx.onNoHostAllowed?.(domain, records.policyRequirement, code);
    if (code === 'ENOTFOUND' && records.hasExcluded)
      throw new DialError(
        localResult('deferred', '4.4.4', `${domain}: send.ipVersions excludes all its addresses`),
      );
    throw new DialError(toMxErrorResult(domain, error as MxError, records.hasFailed || records.hasExcluded));
  }
}

/** The domain's present requirement for one host; null if it must not be used. Rejects if a lookup fails. */
async function lookUpRequirement(
  domain: string,
  host: string,
  port: number,
  { policies, dns, ignoresDane = false }: MxResolver,
): Promise<TlsRequirement | null> {
  const policy = (await policies?.getPolicy(domain)) ?? null;
  const mxAnswer = dns === null || ignoresDane || isAddressLiteral(domain) ? null : await dns(domain, 'MX');
  const nextHopNames = mxAnswer && listNextHopNames(domain, mxAnswer);
  return resolveTlsRequirement(host, nextHopNames, { port, policy, dns, ignoresDane });
}

const isAddressLiteral = (domain: string): boolean => domain.startsWith('[') || isIP(domain) !== 0;

function toMxErrorResult(domain: string, error: MxError, isIncomplete: boolean): DeliveryResult {
  if (error.code === 'ENULLMX') return localResult('refused', '5.1.10', `${domain} accepts no mail`); // RFC 7505 §4.2
  if (error.code === LOOPS_BACK) return localResult('deferred', '4.4.6', LOOP_TEXT);
  if (error.code === NOT_IN_POLICY) {
    return localResult(
      'deferred',
      '4.7.5',
      `the MTA-STS policy of ${domain} allows none of its mail servers`,
    );
  }
  if (error.code === NO_TLSA) {
    const text = `the DANE lookup for the mail servers of ${domain} failed: ${error.detail}`;
    return localResult('deferred', '4.7.5', text);
  }
  if (error.category === 'dns' && error.temporary !== true && !isIncomplete) {
    if (error.code === 'ENOTFOUND') {
      return localResult('refused', '5.1.2', `${domain} does not exist or has no mail server`);
    }
    // Loopback, private, multicast and similar addresses can never work.
    if (error.code === 'InvalidIpAddress') return localResult('refused', '5.1.2', error.message);
  }
  return localResult('deferred', error.category === 'dns' ? '4.4.3' : '4.4.1', error.detail ?? error.message);
}

/**
 * Fails over between the hosts of one route, in order or, with `spread`, round-robin.
 *
 * An unreachable host is tried last for a while, so that not every connection waits for its timeout. `now` returns
 * epoch milliseconds.
 */
export function dialWithFailover(dial: Dial, now: () => number): Dial {
  const backOffUntilMs = new Map<string, number>();
  let roundRobinCounter = 0;

  function orderHops({ target, port, fallbackHops = [], spread }: DestinationSpec): Hop[] {
    const hops: Hop[] = [{ target, port }, ...fallbackHops];
    const from = spread ? roundRobinCounter++ % hops.length : 0;
    const rotated = [...hops.slice(from), ...hops.slice(0, from)];
    const isBackedOff = (hop: Hop): boolean => now() < (backOffUntilMs.get(hopKey(hop)) ?? 0);
    return [...rotated.filter((hop) => !isBackedOff(hop)), ...rotated.filter(isBackedOff)];
  }

  return async (spec, options) => {
    if (spec.fallbackHops === undefined) return dial(spec, options);
    let lastError: DialError | null = null;
    for (const hop of orderHops(spec)) {
      try {
        const dialled = await dial({ ...spec, ...hop }, options);
        backOffUntilMs.delete(hopKey(hop));
        const isFallback = hopKey(hop) !== hopKey(spec) && !spec.spread;
        return { ...dialled, hasOtherServers: true, ...(isFallback && { fallbackHop: hopKey(hop) }) };
      } catch (error) {
        if (!(error instanceof DialError)) throw error;
        // A host that is only being avoided is not down.
        if (options.excludedServers.length === 0) backOffUntilMs.set(hopKey(hop), now() + BACKOFF_MS);
        // A temporary failure of any host takes precedence over permanent ones.
        if (lastError === null || lastError.result.outcome === 'refused') lastError = error;
      }
    }
    throw lastError ?? new Error('the route has no host');
  };
}
