/** Connects to other domains' mail servers, using DNS and honouring DANE and MTA-STS. */

import { resolveTxt } from 'node:dns/promises';
import { SocketAddress } from 'node:net';
import { join } from 'node:path';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { listOwnAddresses } from '#node/mail/smtp-client/dial-host.ts';
import { guardedGet } from '#node/platform/fetch/guarded-request.ts';
import { secureDnsFromSettings } from '#node/platform/fetch/secure-dns.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { gatewayNames } from '#node/platform/service-address/gateway-names.ts';
import { stripCidrPrefix } from '#node/platform/service-address/local-addresses.ts';
import { createStsPolicies } from '../tls/sts-policies.ts';
import type { TlsStatistics } from '../tls/tls-statistics.ts';
import { createDial, type Dial, dialWithFailover, type MxResolver, resolveWithSystemDns } from './dial.ts';

const POLICY_MS_MAX = 30_000; // RFC 8461 §3.3 leaves the timeout to the sender. The first message waits for it.
const POLICY_BYTES_MAX = 64 * 1024; // RFC 8461 §3.3
const RENEW_POLL_MS = HOUR_MS;

export function createInternetDialler(
  { settings, layout, log }: ProcessContext,
  now: () => number,
  statistics: TlsStatistics,
): { readonly dial: Dial; stop(): void } {
  // RFC 8461 §3.3: a redirect must not be followed.
  const limits = { timeoutMs: POLICY_MS_MAX, bytesMax: POLICY_BYTES_MAX, redirects: 'none' } as const;
  const get = (url: string) => guardedGet({ url, ...limits }, null, settings.fetch);
  const path = join(layout.queueState, 'mta-sts.json');
  const dns = secureDnsFromSettings(settings);
  // If a validating resolver is configured, use it for all lookups of a domain.
  const txt = async (name: string): Promise<string[][]> =>
    dns === null ? resolveTxt(name) : ((await dns(name, 'TXT')).records as string[][]);
  const policies = settings.send.mtaSts
    ? createStsPolicies({ txt, get, path, now, log, onFetchFailure: statistics.recordPolicyFailure })
    : null;
  const run = (): unknown => policies?.renew();
  // The cluster's virtual addresses count as our own: delivering to one would cause a loop.
  const virtualAddresses = settings.service.addresses
    .map(stripCidrPrefix)
    .map(
      (address) => new SocketAddress({ address, family: address.includes(':') ? 'ipv6' : 'ipv4' }).address,
    );
  const { stop } = startJobs(log, [
    { name: 'renew MTA-STS policies', intervalMs: RENEW_POLL_MS, run, detached: true },
  ]);
  const resolver: MxResolver = {
    resolveRecords: resolveWithSystemDns,
    blockLocalAddresses: true,
    ownHost: { names: gatewayNames(settings), addresses: () => [...listOwnAddresses(), ...virtualAddresses] },
    dns,
    policies,
    onNoHostAllowed: (domain, requirement, failureCode) =>
      statistics.record({ domain, requirement, host: '', address: '', failureCode }),
  };
  return { dial: dialWithFailover(createDial(resolver, settings.send), now), stop };
}
