/** Connects to other domains' mail servers, using DNS and honouring DANE and MTA-STS. */

import { resolveTxt } from 'node:dns/promises';
import { join } from 'node:path';
import { ownAddresses } from '#node/mail/smtp-client/dial-host.ts';
import { guardedGet } from '#node/platform/fetch/guarded-request.ts';
import { secureDnsOf } from '#node/platform/fetch/secure-dns.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { stsPolicies } from '../tls/sts-policies.ts';
import type { TlsStatistics } from '../tls/tls-statistics.ts';
import { createDial, type Dial, dialWithFailover, type MxResolver, systemRecords } from './dial.ts';

const POLICY_MS_MAX = 30_000; // RFC 8461 §3.3 leaves the timeout to the sender. The first message waits for it.
const POLICY_BYTES_MAX = 64 * 1024; // RFC 8461 §3.3
const RENEW_POLL_MS = 3_600_000;

export function internetDialler(
  { settings, layout, log }: ProcessContext,
  now: () => number,
  statistics: TlsStatistics,
): { readonly dial: Dial; stop(): void } {
  const get = (url: string): ReturnType<typeof guardedGet> =>
    // RFC 8461 §3.3: a redirect must not be followed.
    guardedGet(
      { url, timeoutMs: POLICY_MS_MAX, bytesMax: POLICY_BYTES_MAX, redirects: 'none' },
      null,
      settings.fetch,
    );
  const path = join(layout.queueState, 'mta-sts.json');
  const dns = secureDnsOf(settings);
  // If a validating resolver is configured, use it for all lookups of a domain.
  const txt = async (name: string): Promise<string[][]> =>
    dns === null ? resolveTxt(name) : ((await dns(name, 'TXT')).records as string[][]);
  const policies = settings.send.mtaSts
    ? stsPolicies({ txt, get, path, now, log, onFault: statistics.noPolicy })
    : null;
  const run = (): unknown => policies?.renew();
  const { stop } = startJobs(log, [
    { name: 'renew MTA-STS policies', intervalMs: RENEW_POLL_MS, run, detached: true },
  ]);
  const resolver: MxResolver = {
    resolveRecords: systemRecords,
    blockLocalAddresses: true,
    own: { name: settings.hostname, addresses: ownAddresses },
    dns,
    policies,
    onNoHostAllowed: (domain, requirement, fault) =>
      statistics.note({ domain, requirement, host: '', address: '', fault }),
  };
  return { dial: dialWithFailover(createDial(resolver, settings.send), now), stop };
}
