/** What the domain of a mail demands of a connection to one of its mail servers. */
import type { SecureDns } from '#node/platform/fetch/secure-dns.ts';
import { findTlsa } from './find-tlsa.ts';
import { isAllowedMx, type StsPolicy } from './sts-policy.ts';
import { NO_DEMAND, type TlsDemand } from './tls-demand.ts';

export interface DemandRules {
  readonly port: number;
  readonly policy: StsPolicy | null;
  /** Null: DANE is not looked for. */
  readonly dns: SecureDns | null;
}

/**
 * `nextHop`: the domain and what it is an alias of; null when the way from there to the host is not signed. Null: nothing
 * may go there. Rejects with `DnsFault` when it cannot be told now.
 */
export async function demandAt(
  host: string,
  nextHop: readonly string[] | null,
  { port, policy, dns }: DemandRules,
): Promise<TlsDemand | null> {
  const dane = dns && nextHop ? await findTlsa(dns, host, port, nextHop) : null;
  if (dane !== null) return dane; // Whatever the policy says: these names are proven by DNSSEC.
  if (policy === null) return NO_DEMAND;
  return policy.mode !== 'enforce' || isAllowedMx(policy, host) ? { kind: 'mta-sts', policy } : null;
}
